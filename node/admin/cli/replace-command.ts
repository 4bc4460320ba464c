/**
 * `sealgate cluster replace`: another gateway in the place of one that is lost, or about to be. That it is wanted is
 * recorded (domain/cluster/replacement.ts), and the cluster brings it about (node/cluster/membership/member/replacement-job.ts); this says
 * how the new machine joins, and on the error channel what is waited for. Broken off, nothing is lost: asked again, here,
 * on another gateway or on the page, it is followed from where it is.
 */
import { setTimeout as wait } from 'node:timers/promises';
import type { ClusterStatus, PlannedReplacement } from '#node/admin/features/system/cluster/cluster-types.ts';
import type {
  ReplacementRow,
  ReplacementStage,
  ReplacementStep,
} from '#node/cluster/membership/member/replacement-steps.ts';
import { type AdminClient, CommandFailed } from './admin-client.ts';
import { type Command, needed, UsageError } from './command.ts';
import { askPatiently, checkGoesOn, drainOf, drainText } from './follow-departure.ts';
import { uncopiedWarnings } from './uncopied-warnings.ts';

const POLL_MS = 2000;

export const clusterReplace: Command = {
  usage: 'cluster replace MEMBER --reason TEXT [--without-drain | --cancel] [--dry-run]',
  does: 'takes another gateway in (a token, if none is there yet); when that has all, the named one is taken out',
  options: ['reason'],
  switches: ['without-drain', 'cancel', 'dry-run'],
  async run(context) {
    const { admin, options, print, words } = context;
    const [member] = words;
    if (!member) throw new UsageError('a member is needed');
    const status = await admin.query<ClusterStatus>('cluster.status');
    const withoutDrain = options['without-drain'] === true;
    const warnings = uncopiedWarnings(status, member, withoutDrain);
    if (options['dry-run']) {
      const plan = await admin.query<PlannedReplacement>('cluster.replacePlan', { member });
      const steps = plan.steps.map((step) => sentenceOf(step, plan));
      print({ member: plan.node, steps, warnings }, [...steps, ...warnings]);
      return true;
    }
    const reason = needed(context, 'reason');
    if (options.cancel) {
      const { replacement } = status;
      if (replacement && replacement.node !== member && replacement.name !== member)
        throw new CommandFailed(`${member} is not being replaced; ${replacement.name} is.`);
      await admin.change('cluster.endReplacement', { reason });
      print({ cancelled: true }, ['called off: nobody is being replaced; what was done stays']);
      return true;
    }
    for (const warning of warnings) console.error(warning);
    await admin.change('cluster.replace', { member, withoutDrain, reason });
    console.error(
      'The cluster goes on with this by itself, also when you end this command. How far it is: the same command again, or the ' +
        `page Cluster; to call it off: sealgate cluster replace ${member} --cancel --reason TEXT`,
    );
    await followed(admin, reason);
    return true;
  },
};

/** One line of `sealgate cluster`. */
export function replacementText({ name, reason, now }: ReplacementRow): string {
  const text = waitsFor(now);
  const stands = text === '' ? '' : `: ${text}`;
  return `${name} is being replaced (${reason})${stands}; to call it off: sealgate cluster replace ${name} --cancel --reason TEXT`;
}

function sentenceOf(step: ReplacementStep, { node, name, spare }: PlannedReplacement): string {
  switch (step) {
    case 'spare':
      return `${spare} is there and takes the place of ${name}`;
    case 'token':
      return 'a token for the new gateway is made, and this waits until that has joined and has the whole log';
    case 'out':
      return `${name} (${node}) is taken out, for good`;
    case 'free':
      return `${name} (${node}) is taken out; meanwhile one gateway votes, the other one is its standby`;
    case 'witness-token':
      return 'a token for the new witness is made, and this waits until that has joined';
    case 'votes':
      return 'this waits until as many vote as before';
  }
}

/** Makes the token when one is needed, and says what is waited for each time that it has changed. */
async function followed(admin: AdminClient, reason: string): Promise<void> {
  let said = '';
  let last: ReplacementRow | null = null;
  for (;;) {
    const status = await askPatiently(() => admin.query<ClusterStatus>('cluster.status'));
    const { replacement } = status;
    if (!replacement) return ended(status, last);
    const { now } = replacement;
    if (now.stage === 'token' && last?.now.stage !== 'token') await offer(admin, now.joins, reason);
    last = replacement;
    const text = now.stage === 'remove' ? await leaving(admin, status, replacement) : waitsFor(now);
    if (text !== said && text !== '') console.error(text);
    said = text;
    await wait(POLL_MS);
  }
}

async function leaving(admin: AdminClient, status: ClusterStatus, member: ReplacementRow): Promise<string> {
  checkGoesOn(member, status);
  const { departure } = status;
  if (departure !== null && departure.node !== member.node && departure.givenUp === '')
    return `${member.name} can go when ${departure.name} has given away its mails and left, or accepts mail again`;
  const state = await drainOf(admin, member);
  return state ? drainText(member, state) : `${member.name} does not answer: it is taken out after a minute`;
}

/** Ended by the cluster, or by somebody who called it off. */
function ended({ members }: ClusterStatus, last: ReplacementRow | null): void {
  const isThere = members.some(({ node }) => node === last?.node);
  const lacksWitness = last?.now.stage === 'token' && !members.some(({ role }) => role === 'witness');
  if (last === null || isThere || lacksWitness)
    throw new CommandFailed('It was called off, or is complete: sealgate cluster');
  console.error(`${last.name} has been replaced`);
}

function waitsFor(now: ReplacementStage): string {
  switch (now.stage) {
    case 'token':
      return `waits for the new ${now.joins}`;
    case 'starts':
      return `${now.name} has joined and has not started yet`;
    case 'catches-up':
      return `${now.name} is catching up, ${now.behind ?? 'all'} events left`;
    case 'votes':
      return now.waitsFor === '' ? `${now.there} of ${now.count} vote` : now.waitsFor;
    case 'remove':
    case 'done':
      return '';
  }
}

async function offer(admin: AdminClient, role: 'gateway' | 'witness', reason: string): Promise<void> {
  const made = await askPatiently(() =>
    admin.change<{ token: string; address: string }>('cluster.token', { role, reason }),
  );
  const words = role === 'witness' ? 'witness join' : 'cluster join';
  console.error(`on the new machine: sealgate ${words} ${made.address} ${made.token}`);
}
