// The cluster client of go-redis: see ../test_shard_clients.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func connect() *redis.ClusterClient {
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("AUTHORITY"))))
	return redis.NewClusterClient(&redis.ClusterOptions{
		Addrs:     strings.Split(os.Getenv("SEEDS"), ","),
		Password:  os.Getenv("PASSWORD"),
		TLSConfig: &tls.Config{RootCAs: authorities},
	})
}

func workOn(cluster *redis.ClusterClient, tag string) []any {
	add := redis.NewScript("return redis.call('INCRBY', KEYS[1], 5)")
	stream := tag + "s"
	subscriber := cluster.SSubscribe(ctx, tag)
	must(subscriber.Receive(ctx))
	time.AfterFunc(50*time.Millisecond, func() { cluster.RPush(ctx, tag+"list", "x") })
	watched := cluster.Watch(ctx, func(tx *redis.Tx) error {
		_, err := tx.TxPipelined(ctx, func(multi redis.Pipeliner) error {
			return multi.Incr(ctx, tag+"n").Err()
		})
		return err
	}, tag+"n")
	return []any{
		fmt.Sprint(watched),
		must(add.Run(ctx, cluster, []string{tag + "n"}).Result()),
		must(cluster.BLPop(ctx, 0, tag+"none", tag+"list").Result()),
		must(cluster.XGroupCreateMkStream(ctx, stream, "g", "$").Result()),
		must(cluster.XAdd(ctx, &redis.XAddArgs{
			Stream: stream, ID: "1-1", Values: []string{"f", "v"}}).Result()),
		must(cluster.XReadGroup(ctx, &redis.XReadGroupArgs{
			Group: "g", Consumer: "c", Streams: []string{stream, ">"}}).Result()),
		must(cluster.XPending(ctx, stream, "g").Result()),
		must(cluster.XAck(ctx, stream, "g", "1-1").Result()),
		must(cluster.SPublish(ctx, tag, "hello").Result()),
		must(subscriber.ReceiveMessage(ctx)).Payload,
	}
}

func work(cluster *redis.ClusterClient) []any {
	pipeline := cluster.Pipeline()
	for i := 0; i < 100; i++ {
		pipeline.IncrBy(ctx, fmt.Sprint("key", i), int64(i))
	}
	results := []any{
		fmt.Sprint(must(pipeline.Exec(ctx))),
		must(cluster.DBSize(ctx).Result()),
		fmt.Sprint(cluster.MGet(ctx, "a", "b").Err()),
	}
	// One tag for each of three shards.
	for _, tag := range []string{"{a}", "{b}", "{c}"} {
		results = append(results, workOn(cluster, tag))
	}
	return results
}

func main() {
	cluster := connect()
	if len(os.Args) == 1 {
		fmt.Println(string(must(json.Marshal(work(cluster)))))
		return
	}
	for i := 0; ; i++ {
		if cluster.Set(ctx, fmt.Sprint(os.Args[1], i), i, 0).Err() == nil {
			fmt.Println(i)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
