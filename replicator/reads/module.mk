$(call library,replicator/reads,reads.c,replicator/apply,)
