$(call library,common/handover,handover_channel.c state_coder.c,\
    common/base common/codec common/os,)
