$(call library,common/move,move_driver.c move_round.c move_stall.c move_status.c,\
    common/base common/codec common/os common/types common/command common/shard\
    common/lsm/view,)
