/**
 * What a gateway says of itself for an upgrade, and what follows from that for all: the order, the way to drain each, and what
 * stands in the way. Pure.
 */
import { z } from 'zod';
import { type GatewayRole, votes } from '#domain/cluster/gateway-role.ts';
import type { DrainMode } from '#domain/cluster/upgrade.ts';

/** Gateways of two versions tell it to each other: fields are only ever added. */
export const gatewayFacts = z.object({
  version: z.string(),
  /** What is wrong with it, a sentence; empty: all processes are up, it has the whole log, and it votes if it shall. */
  unwell: z.string(),
  acceptsMail: z.boolean(),
  /** An operator has drained it, or set its run level. */
  isDrained: z.boolean(),
  /** Its mails have copies on other gateways. */
  makesCopies: z.boolean(),
  /** What it can install, the newest last; null: it is installed by hand. */
  offers: z.array(z.string()).nullable(),
  isInstalling: z.boolean(),
});
export type GatewayFacts = z.infer<typeof gatewayFacts>;

export interface SurveyedMember {
  readonly node: string;
  readonly name: string;
  readonly role: GatewayRole;
  /** Null: nobody can say, as of a witness on a gateway that does not vote. */
  readonly alive: boolean | null;
  /** Null: a witness, or it does not answer. */
  readonly facts: GatewayFacts | null;
}

export interface Survey {
  readonly members: readonly SurveyedMember[];
  /** Something else that is being done to the members, a sentence; else empty. */
  readonly busy: string;
  /** An operator keeps a gateway without mails; only one at a time can hand them over. */
  readonly hasDeparture: boolean;
}

/** Those that do not vote first: a version that does not work shows there, and costs no vote. */
export function upgradeOrder({ members }: Survey, version: string): SurveyedMember[] {
  const rank = (member: SurveyedMember): number => (votes(member) ? 2 : Number(member.role === 'standby'));
  return members
    .filter(({ role, facts }) => role !== 'witness' && facts?.version !== version)
    .sort((a, b) => rank(a) - rank(b));
}

/** One member may be away only while all others are there: so the majority stays, and so does a second copy of each mail. */
export function obstaclesIn({ members, busy }: Survey): string[] {
  const found = members.map(({ name, role, alive, facts }) => {
    if (role === 'witness') return alive === false ? `the witness ${name} does not answer` : '';
    if (facts === null)
      return `${name} does not answer${alive ? ', or its version is too old to be upgraded from here' : ''}`;
    if (facts.isInstalling) return `${name} is installing a version`;
    return facts.unwell === '' ? '' : `${name} is not well: ${facts.unwell}`;
  });
  return [busy, ...found].filter((sentence) => sentence !== '');
}

/** Why this gateway cannot get the version; empty: it can, or has it. */
export function lacksVersion({ name, facts }: SurveyedMember, version: string): string {
  if (facts === null || facts.version === version) return '';
  if (facts.offers === null)
    return isOlder(version, facts.version) ? `${name} runs ${facts.version}, which is newer` : '';
  if (facts.offers.includes(version)) return '';
  return `${version} is not on offer on ${name}: run apt-get update there, or put the package into /var/cache/sealgate-upgrade`;
}

/** By their leading numbers, on which Debian and npm agree; of two packages also by the number of the commit (docs/development/building.md). */
function isOlder(version: string, than: string): boolean {
  const ofPackage = /^[\d.]+\+\d+(?=\.g)/;
  const numbers = ofPackage.test(version) && ofPackage.test(than) ? ofPackage : /^[\d.]*/;
  const [one = '', other = ''] = [version, than].map((text) => numbers.exec(text)?.[0]);
  return one.localeCompare(other, 'en', { numeric: true }) < 0;
}

/** Names of those that run an older version; a version that is not known is none. */
export const leftOut = (gateways: readonly { name: string; version: string }[], wanted: string): string[] =>
  gateways.filter(({ version }) => version !== '' && isOlder(version, wanted)).map(({ name }) => name);

export function drainModeOf(gateway: SurveyedMember, survey: Survey, withoutDrain: boolean): DrainMode {
  const othersAccept = survey.members.some(({ node, facts }) => node !== gateway.node && facts?.acceptsMail);
  if (gateway.facts?.isDrained || !othersAccept) return 'none';
  return withoutDrain || survey.hasDeparture || gateway.facts?.makesCopies === false ? 'pause' : 'hand-over';
}

/** Versions that every gateway that installs by itself has or can get, the newest last. */
export function commonOffers({ members }: Survey): string[] {
  const installing = members.flatMap(({ facts }) =>
    facts?.offers ? [{ ...facts, offers: facts.offers }] : [],
  );
  const isCommon = (offer: string): boolean =>
    installing.every(({ version, offers }) => version === offer || offers.includes(offer));
  // The gateway with the oldest version has all of them, in apt's order.
  const lists = installing.map(({ offers }) => offers.filter(isCommon));
  return lists.sort((a, b) => b.length - a.length)[0] ?? [];
}
