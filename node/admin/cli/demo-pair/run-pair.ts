/** Runs the demo pair from start to finish, and leaves no process behind. */
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { ClusterError } from '#node/cluster/administration/cluster-error.ts';
import { checkEtcdBinary } from '#node/cluster/membership/etcd/etcd-binary.ts';
import { DEMO_PARTNER, DEMO_USER } from '#node/mail/demo/demo-material.ts';
import { loadDemoPartner } from '#node/mail/demo/demo-partner.ts';
import { dataLayout } from '#node/platform/config/layout.ts';
import { ShutdownStack } from '#node/platform/runtime/shutdown-stack.ts';
import type { CommandContext } from '../core/command.ts';
import { createPairFolder, serveControl } from './control.ts';
import { formPair, OPERATOR, type Pair } from './form-pair.ts';
import { Interrupts } from './interrupts.ts';
import { KEY_HELP } from './keyboard.ts';
import { Machine } from './machine.ts';
import { GREYLIST_SECONDS, startReceiver } from './receiver.ts';
import { findFailures, summarise } from './report.ts';
import { Screen } from './screen.ts';
import { Session } from './session.ts';
import { Tally } from './tally.ts';

const ETCD_MISSING = `The demo pair needs etcd, and no working etcd is in PATH. Install it:
  Debian, Ubuntu   sudo systemctl mask etcd.service; sudo apt-get install etcd-server
  Fedora           sudo dnf install etcd
  openSUSE         sudo zypper install etcd
  Without root     put the file etcd from https://github.com/etcd-io/etcd/releases in your PATH`;

/** Returns whether every accepted message was delivered, and nothing else went wrong. */
export async function runPair({ json, print }: Pick<CommandContext, 'json' | 'print'>): Promise<boolean> {
  await requireEtcd();
  const screen = new Screen(json ? process.stderr : process.stdout);
  const interrupts = new Interrupts();
  const tally = new Tally();
  const folder = createPairFolder();
  const shutdown = new ShutdownStack();
  screen.print(`Setting up a demo pair in ${folder}. This takes about a minute.`);
  let pair: Pair | null;
  try {
    pair = await setUp(folder, tally, screen, shutdown, interrupts.quit);
    if (pair !== null) {
      const session = new Session(pair.gateways, tally, screen);
      const onError = (error: unknown): void => screen.event(`A command failed: ${error}`);
      shutdown.add(await serveControl(folder, (request) => session.perform(request), onError));
      screen.print(...formatIntroduction(pair));
      await session.run(interrupts);
    }
  } finally {
    await shutdown.stop();
  }

  const counts = tally.counts();
  const hasSucceeded = findFailures(counts).length === 0;
  const shouldKeepData = !hasSucceeded && counts.accepted + counts.rejected > 0;
  if (!shouldKeepData) rmSync(folder, { recursive: true, force: true });
  if (pair === null) throw new CommandFailed('Cancelled before the pair was ready.');
  print(
    { ...counts, hasSucceeded, folder: shouldKeepData ? folder : null },
    summarise(counts),
    shouldKeepData && `The data and logs remain in ${folder}.`,
  );
  return hasSucceeded;
}

async function requireEtcd(): Promise<void> {
  try {
    await checkEtcdBinary('etcd');
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new CommandFailed(error.code === 'no-engine' ? ETCD_MISSING : error.message);
  }
}

/** Returns null if `signal` is aborted first. */
async function setUp(
  folder: string,
  tally: Tally,
  screen: Screen,
  shutdown: ShutdownStack,
  signal: AbortSignal,
): Promise<Pair | null> {
  const cancelled = once(signal, 'abort').then(() => null);
  const receiver = shutdown.add(await startReceiver(tally));
  const recipient = await loadDemoPartner(dataLayout(join(folder, 'recipient')), Date.now());
  const addMachine = (name: string): Machine =>
    shutdown.add(new Machine(folder, name, (text) => screen.event(text)));
  const pairPromise = formPair({
    machines: {
      first: addMachine('gateway-1'),
      second: addMachine('gateway-2'),
      witness: addMachine('witness'),
    },
    receiverPort: receiver.port,
    recipientCertificate: recipient.smime.certificate.der,
    signal,
    onStep: (text) => screen.event(text),
  });
  // After a cancellation, the current step fails as soon as the machines are closed.
  return Promise.race([pairPromise, cancelled]);
}

function formatIntroduction({ gateways, password }: Pair): string[] {
  const command = process.env.npm_lifecycle_event === 'pair' ? 'npm run pair' : 'sealgate demo pair';
  return [
    '',
    'The pair is ready. No mail leaves this machine.',
    ...gateways.map(({ name, adminUrl, pid }) => `  ${name}   ${adminUrl}   process ${pid}`),
    `  Sign in     name ${OPERATOR}, password ${password}`,
    '',
    `Mail flows from ${DEMO_USER} to ${DEMO_PARTNER}, encrypted with S/MIME.`,
    `The receiving server defers each message for ${GREYLIST_SECONDS} seconds, so some always wait.`,
    'Crash a gateway, and the other delivers its messages in about 20 seconds.',
    '',
    `Keys      ${KEY_HELP}`,
    `Commands  ${command} crash 1   (also stop, start, restart; in another terminal)`,
    '',
  ];
}
