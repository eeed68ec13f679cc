$(call library,common/engine/move,\
    move_driver.c move_round.c move_stall.c move_status.c,\
    common/engine/lsm/view,)
