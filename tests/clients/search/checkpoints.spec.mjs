// LangGraph's own tests of a saver, for Vitest. $PORT is the node's.
import { RedisSaver } from "@langchain/langgraph-checkpoint-redis";
import { validate } from "@langchain/langgraph-checkpoint-validation";

validate({
  checkpointerName: "@langchain/langgraph-checkpoint-redis",
  createCheckpointer: () => RedisSaver.fromUrl(`redis://127.0.0.1:${process.env.PORT}`),
  async destroyCheckpointer(saver) {
    await saver.client.flushDb();
    await saver.end();
  },
});
