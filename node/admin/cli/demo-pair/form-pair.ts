/**
 * Sets up two gateways and a witness with the commands that an administrator would use.
 *
 * The gateways are not in demo mode, whose mailbox would go down with its gateway. Instead, their only route leads to the
 * demo's receiver.
 */
import { CommandFailed, createAdminClient } from '#node/admin/client/admin-client.ts';
import { createApi } from '#node/admin/client/api.ts';
import { generateReadablePassword } from '#node/admin/features/access/operators/password.ts';
import { whileGatewayWorks } from '#node/admin/server/api/while-gateway-works.ts';
import { DEMO_DOMAIN } from '#node/mail/bootstrap/initial-state.ts';
import { Gateway } from './gateway.ts';
import type { Machine } from './machine.ts';
import { findFreePort, LOOPBACK } from './ports.ts';

export const OPERATOR = 'admin';
const ADMIN_PORTS = [8181, 8182] as const;
const REASON = 'demo pair';
const DELIVERY_RETRY_MS = 2000;

export interface PairPlan {
  readonly machines: { readonly first: Machine; readonly second: Machine; readonly witness: Machine };
  readonly receiverPort: number;
  /** The recipient's S/MIME certificate, in DER. */
  readonly recipientCertificate: Uint8Array;
  readonly signal: AbortSignal;
  onStep(text: string): void;
}

export interface Pair {
  readonly gateways: readonly [Gateway, Gateway];
  /** The password of OPERATOR. */
  readonly password: string;
}

export async function formPair(plan: PairPlan): Promise<Pair> {
  const { machines, receiverPort, signal, onStep } = plan;

  onStep(`Starting ${machines.first.name}`);
  const first = await configureGateway(machines.first, ADMIN_PORTS[0], receiverPort);
  await first.start();
  const password = await prepareSignIn(first);
  await prepareMailFlow(first, plan.recipientCertificate);

  onStep('Creating the cluster (sealgate cluster init)');
  // Gateways on one machine cannot share their ports.
  await first.machine.run(['cluster', 'init', '--keep-settings', '--reason', REASON]);
  await first.waitFor('form a cluster', ({ mode, writable }) => mode === 'voter' && writable);

  onStep(`Adding ${machines.second.name} (sealgate cluster join)`);
  const second = await configureGateway(machines.second, ADMIN_PORTS[1], receiverPort);
  await joinMachine(first, second.machine, 'auto', signal);
  await second.start();

  onStep('Adding a witness, so that either gateway may fail (sealgate witness join)');
  machines.witness.configure({ cluster: { etcd: await createEtcdSettings() } });
  await joinMachine(first, machines.witness, 'witness', signal);
  for (const gateway of [first, second]) {
    await gateway.waitFor('see three voters', ({ condition, members }) => {
      const voters = members.filter(({ engine: etcd }) => etcd?.state === 'voter');
      const isHealthy = condition === 'well';
      return isHealthy && voters.length === 3;
    });
  }
  return { gateways: [first, second], password };
}

async function configureGateway(machine: Machine, adminPort: number, receiverPort: number): Promise<Gateway> {
  const ports = { smtp: await findFreePort(), admin: await findFreePort(adminPort) };
  machine.configure({
    hostname: `${machine.name}.${DEMO_DOMAIN}`,
    receive: { listeners: [{ name: 'inside', address: LOOPBACK, port: ports.smtp, zone: 'inside' }] },
    send: {
      routes: [{ domain: '*', host: LOOPBACK, port: receiverPort, tls: 'none' }],
      retryAfterMs: [DELIVERY_RETRY_MS],
      // A route that somebody adds in the admin UI cannot reach another machine either.
      bindAddress: LOOPBACK,
      ipVersions: 'ipv4',
      mtaSts: false,
    },
    web: { address: LOOPBACK, port: ports.admin },
    cluster: { peer: { address: LOOPBACK, port: await findFreePort() }, etcd: await createEtcdSettings() },
  });
  return new Gateway(machine, ports);
}

async function createEtcdSettings(): Promise<object> {
  return { address: LOOPBACK, clientPort: await findFreePort(), peerPort: await findFreePort() };
}

/** As in demo mode, the printed password is all that the user needs. Returns that password. */
async function prepareSignIn(gateway: Gateway): Promise<string> {
  const { api, machine } = gateway;
  await gateway.waitFor(
    'create its first operator',
    async () => (await api.operators.list.query()).length > 0,
  );
  await api.signIn.setPolicy.mutate({ secondFactor: false, reason: REASON });
  const { password: current } = await api.operators.resetPassword.mutate({ id: OPERATOR, reason: REASON });
  const operatorApi = createApi(createAdminClient(machine.layout, { name: OPERATOR, password: current }));
  const next = generateReadablePassword();
  await operatorApi.session.changePassword.mutate({ current, next });
  return next;
}

/** The default rules then sign and encrypt the sender's messages. */
async function prepareMailFlow({ api }: Gateway, recipientCertificate: Uint8Array): Promise<void> {
  await api.publicRoots.configure.mutate({ url: null, reason: REASON }); // The demo downloads nothing.
  await api.people.addDomain.mutate({ domain: DEMO_DOMAIN, reason: REASON });
  const base64 = Buffer.from(recipientCertificate).toString('base64');
  await api.certificates.import.mutate({ fileName: 'recipient.cer', base64, password: '', reason: REASON });
}

/** The cluster briefly refuses changes while its voters change. The join itself waits for that. */
async function joinMachine(
  { api, machine }: Gateway,
  newMachine: Machine,
  role: 'auto' | 'witness',
  signal: AbortSignal,
): Promise<void> {
  const { address, token } = await whileGatewayWorks(
    machine.layout,
    () => api.cluster.token.mutate({ role, reason: REASON }),
    { isTransient: (error) => error instanceof CommandFailed && !signal.aborted },
  );
  await newMachine.run([role === 'witness' ? 'witness' : 'cluster', 'join', address], token);
}
