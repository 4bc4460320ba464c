/**
 * Gateways in a cluster of three return under load: after a rolling restart, after a kill that tore the end of their
 * log, with an old log, and with another signing key. Each is repaired or rejected, and the others are unharmed.
 */
import { generateKeyPairSync } from 'node:crypto';
import { cpSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { loadIdentity, writeIdentity } from '#node/storage/ledger/log/identity.ts';
import { addDomain } from '../cluster/run-cluster.ts';
import type { Gateway } from '../gateway/run-gateway.ts';
import { until } from '../gateway/until.ts';
import { lose } from './cluster-nemesis.ts';
import { ClusterStage, type FaultResult } from './cluster-stage.ts';
import { seededRandom } from './seeded-random.ts';

const TORN_BYTES_MAX = 4000; // Covers a few events of the load, whose LevelDB records are at the end of its newest log file.
const APPEARS_MS = 60_000;

/** Prints each phase as it ends, so that a run that is stopped from outside shows how far it got, and how fast. */
export async function bringBackGateways(rounds: number, seed: number): Promise<FaultResult> {
  const beganMs = performance.now();
  const stage = await ClusterStage.start(seed, {});
  const report = (phase: string): void => {
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    const { accepted } = stage.load;
    const queued = stage.counter.missing(accepted).length;
    console.log(`seed ${seed}, ${seconds} s: ${phase} (${accepted.length} accepted, ${queued} queued)`);
  };
  try {
    report('cluster formed');
    const random = seededRandom(seed);
    for (let n = 0; n < rounds; n += 1) {
      for (const gateway of stage.gateways) {
        await restart(stage, gateway);
        report('restart');
      }
      for (const fault of [tornTail, oldLog, otherKey]) {
        const victim = stage.gateways[Math.floor(random() * stage.gateways.length)]!;
        await fault(stage, victim, random);
        report(fault.name);
      }
    }
    return await stage.end(rounds);
  } finally {
    await stage.remove();
  }
}

/** As in an upgrade: its etcd keeps running meanwhile. */
async function restart(stage: ClusterStage, gateway: Gateway): Promise<void> {
  const beganMs = performance.now();
  stage.endLoadOn(gateway);
  await stage.step('stopping a gateway', gateway.stop());
  await stage.waitForRecovery(stage.others(gateway), beganMs);
  await gateway.start();
  stage.fault('restarted', { beganMs, endedMs: performance.now() });
  await assertRejoined(stage, gateway, beganMs);
}

async function tornTail(stage: ClusterStage, gateway: Gateway, random: () => number): Promise<void> {
  const beganMs = await killGateway(stage, gateway);
  const folder = join(gateway.layout.ledger, 'log');
  const newest = readdirSync(folder)
    .filter((name) => name.endsWith('.log'))
    .sort()
    .at(-1)!;
  const path = join(folder, newest);
  truncateSync(path, Math.max(0, statSync(path).size - Math.ceil(random() * TORN_BYTES_MAX)));
  await gateway.start();
  stage.fault('torn tail', { beganMs, endedMs: performance.now() });
  await assertRejoined(stage, gateway, beganMs);
}

/** Restores a copy of its log that predates changes by the others. */
async function oldLog(stage: ClusterStage, gateway: Gateway): Promise<void> {
  const { ledger } = gateway.layout;
  const copy = `${ledger}.old`;
  await killGateway(stage, gateway);
  cpSync(ledger, copy, { recursive: true });
  await gateway.start();
  await stage.step('waiting for all members to be alive', stage.cluster.waitUntilHealthy(gateway));
  stage.loadOn(gateway);
  await stage.waitForChanges(gateway);
  const beganMs = await killGateway(stage, gateway);
  rmSync(ledger, { recursive: true });
  cpSync(copy, ledger, { recursive: true });
  rmSync(copy, { recursive: true });
  await gateway.start();
  stage.fault('old log', { beganMs, endedMs: performance.now() });
  await assertRejoined(stage, gateway, beganMs);
}

/** A gateway that signs with a key that was not admitted changes nothing, and does not harm the others. */
async function otherKey(stage: ClusterStage, gateway: Gateway): Promise<void> {
  const { ledger } = gateway.layout;
  const beganMs = await killGateway(stage, gateway);
  const copies = ['identity.json', 'signing.key'].map((name) => join(ledger, name));
  for (const path of copies) cpSync(path, `${path}.kept`);
  const { clusterId, node } = loadIdentity(ledger, '');
  const signingKey = generateKeyPairSync('ed25519').privateKey;
  writeIdentity(ledger, {
    clusterId,
    node,
    signingKey: signingKey.export({ format: 'pem', type: 'pkcs8' }) as string,
  });
  gateway.start().catch(() => {}); // It never becomes ready with this key.
  const isRefused = (): boolean => gateway.output().includes('is not the one that the cluster knows');
  await stage.wait(isRefused, 'a gateway with another signing key is not refused');
  await stage.waitForRecovery(stage.others(gateway), performance.now());
  await stage.step('killing a gateway', lose(gateway));
  for (const path of copies) cpSync(`${path}.kept`, path);
  await gateway.start();
  stage.fault('other key', { beganMs, endedMs: performance.now() });
  await assertRejoined(stage, gateway, beganMs);
}

async function killGateway(stage: ClusterStage, gateway: Gateway): Promise<number> {
  stage.endLoadOn(gateway);
  await stage.step('killing a gateway', lose(gateway));
  const goneMs = performance.now();
  stage.fault('killed', { beganMs: goneMs, endedMs: goneMs });
  await stage.waitForRecovery(stage.others(gateway), goneMs);
  return goneMs;
}

/** Checks that it serves what the others decided while it was down, and participates again. */
async function assertRejoined(stage: ClusterStage, gateway: Gateway, sinceMs: number): Promise<void> {
  for (const member of stage.gateways)
    await stage.step('waiting for all members to be alive', stage.cluster.waitUntilHealthy(member));
  stage.recoveredMs.push(performance.now() - sinceMs);
  const domain = `round-${stage.faults.length}.example`;
  await stage.step(`adding ${domain}`, addDomain(stage.others(gateway)[0]!, domain));
  const isDomainListed = async (): Promise<boolean> => {
    const rows = await stage.step(
      'listing the domains',
      gateway.admin.query<{ domain: string }[]>('people.domains'),
    );
    return rows.some((row) => row.domain === domain);
  };
  await until(isDomainListed, APPEARS_MS, () => `${domain} is not on the gateway that came back`);
  const backMs = performance.now();
  stage.loadOn(gateway);
  await stage.waitForRecovery(stage.gateways, backMs);
  await stage.hasTwoCopies(stage.gateways);
}
