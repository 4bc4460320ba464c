/** A stand-in for a gateway: starts the given etcd member and runs until it is killed. */
import { type EtcdCommand, ensureEtcd } from '#node/cluster/membership/etcd/etcd-process.ts';

await ensureEtcd(JSON.parse(process.argv[2]!) as EtcdCommand);
setInterval(() => {}, 60_000);
