"""A game's leaderboard by redis-py: leaderboard.py work WORKER WORKERS, or
check.

Each job is a game in which a player wins some points.
"""

import collections
import sys

import jobs
import redis

PLAYERS = 1000
store = redis.Redis.from_url(jobs.SERVER)


def outcome(number):
    return b"player:%d" % (number * 7 % PLAYERS), number % 10 + 1


def play(number, text):
    player, points = outcome(number)
    jobs.say("begun", str(number))
    with store.pipeline(transaction=True) as game:
        game.zincrby("board", points, player)
        game.zadd("latest", {number: number})
        game.zremrangebyrank("latest", 0, -101)
        score = game.execute()[0]
    jobs.work(number, text)
    look(player, score)


def look(player, score):
    """Reads a page: the top ten, and the player with the neighbouring ranks.
    Other games continue meanwhile."""
    top = store.zrevrange("board", 0, 9, withscores=True)
    assert top == sorted(top, key=lambda one: (one[1], one[0]), reverse=True)
    assert store.zscore("board", player) >= score
    rank = store.zrevrank("board", player)
    assert store.zrevrange("board", max(0, rank - 2), rank + 2)
    assert store.zcount("board", "(%d" % score, "+inf") < PLAYERS
    assert len(store.zrange("latest", 0, -1)) <= 100


def sums(pattern):
    """Returns each player's total from the games in these files."""
    points = collections.Counter()
    for path in jobs.files(pattern):
        with open(path) as lines:
            for line in lines:
                player, won = outcome(int(line.split()[0]))
                points[player] += won
    return points


def check():
    """An acknowledged game counts once, and any other at most once."""
    least, most = sums("done.*"), sums("begun")
    board = store.zrange("board", 0, -1, withscores=True)
    assert board == sorted(board, key=lambda one: (one[1], one[0]))
    assert len(board) == store.zcard("board") == len(least)
    wrong = [player for player, score in board
             if not least[player] <= score <= most[player]]
    assert not wrong, "%d players have other points than they won" % len(wrong)


if sys.argv[1] == "check":
    check()
else:
    jobs.share(int(sys.argv[2]), int(sys.argv[3]), play)
