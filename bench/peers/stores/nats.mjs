// The client of NATS KV, on a bucket with three replicas and direct reads.
import { Kvm } from "@nats-io/kv";
import * as nats from "@nats-io/transport-node";

export async function connect(port, isFirst) {
  const connection = await nats.connect({ servers: `127.0.0.1:${port}`, reconnect: false });
  const buckets = new Kvm(connection);
  try {
    if (isFirst) await buckets.create("kv", { replicas: 3 });
  } catch (error) {
    await connection.close();
    throw error;
  }
  const bucket = await buckets.open("kv", { allow_direct: true });
  return {
    put: (key, value) => bucket.put(key, value),
    putAll: (entries) => Promise.all(entries.map(([key, value]) => bucket.put(key, value))),
    get: async (key) => (await bucket.get(key))?.string(),
    isLeader: async () => (await bucket.status()).streamInfo.cluster.leader === connection.info.server_name,
    close: () => connection.close(),
  };
}
