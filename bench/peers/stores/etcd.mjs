// The client of etcd. Its reads are serializable: like those of the others, they ask no quorum.
import { Etcd3 } from "etcd3";

export async function connect(port) {
  // A shared channel would keep its backoff from before a restart.
  const grpcOptions = { "grpc.enable_http_proxy": 0, "grpc.use_local_subchannel_pool": 1 };
  const etcd = new Etcd3({ hosts: `http://127.0.0.1:${port}`, grpcOptions });
  const put = ([key, value]) => etcd.put(key).value(value);
  return {
    put: (key, value) => put([key, value]).exec(),
    putAll: async (entries) => etcd.kv.txn({ success: await Promise.all(entries.map((entry) => put(entry).op())) }),
    get: (key) => etcd.get(key).serializable(true).string(),
    async isLeader() {
      const status = await etcd.maintenance.status();
      return status.leader === status.header.member_id;
    },
    close: async () => etcd.close(),
  };
}
