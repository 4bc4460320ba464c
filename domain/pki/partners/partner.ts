/**
 * Life of one partner, the person behind an outside address: what its mail program announced that it can read, and the
 * profile an operator chose instead.
 *
 * Stream `partner/<address>`, the canonical address in lower case. Announcements are recorded only when they change
 * something, so that the log does not grow with every mail.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

/** One stream for all spellings that reach the same person; a whole domain has one of its own, without `@`. */
export const partnerStream = (target: string): string => `partner/${addressKey(target)}`;

/** One of SMIMECapabilities (RFC 8551 §2.5.2); `parameters` as encoded, null when absent. */
export interface Capability {
  readonly oid: string;
  readonly parameters: Base64Url | null;
}

/**
 * Ready-made lists: the best that is sent, and what everybody reads. `automatic`: as announced; `post-quantum`: that, and
 * ML-KEM and ML-DSA before it. `energy-market`: as the rules of the German energy market demand, with AES-GCM or AES-CBC.
 */
export const PROFILE_NAMES = [
  'automatic',
  'strong',
  'compatible',
  'post-quantum',
  'energy-market',
  'energy-market-cbc',
] as const;
export type ReadyProfile = (typeof PROFILE_NAMES)[number];
/** `own-…`: that of an extension; what it stands for is in the log. */
export type ProfileName = ReadyProfile | `own-${string}`;

/** Nothing leaves for the partner in other algorithms: what the profile demands is a duty, not a preference. */
const EXACT: ReadonlySet<ProfileName> = new Set(['energy-market', 'energy-market-cbc']);

/** The name of the profile, when it is one of these. */
export const exactProfile = ({ profile }: Partner): ProfileName | null =>
  profile && EXACT.has(profile.name) ? profile.name : null;

/** Announced in a mail whose signature is valid, and nowhere else. In the partner's order of preference. */
export interface Announcement {
  readonly capabilities: readonly Capability[];
  /** Hex SHA-256 of the certificate that signed it. */
  readonly certificate: string;
  /** Of the mail: claimed by the signature, never later than it came. */
  readonly signedAt: Instant;
}

export type PartnerCommand =
  | { readonly type: 'ErasePartner'; readonly at: Instant }
  | ({ readonly type: 'LearnCapabilities'; readonly address: string; readonly at: Instant } & Announcement)
  | {
      readonly type: 'ChooseProfile';
      readonly address: string;
      readonly profile: ProfileName;
      /** What the profile stands for today; empty for `automatic`. */
      readonly capabilities: readonly Capability[];
      /** Absent: as it was. */
      readonly form?: MailForm | undefined;
      readonly at: Instant;
    };

export type PartnerEvent =
  | { readonly type: 'PartnerErased'; readonly at: Instant }
  | ({
      readonly type: 'PartnerCapabilitiesLearnt';
      readonly address: string;
      readonly at: Instant;
    } & Announcement)
  | {
      readonly type: 'PartnerProfileChosen';
      readonly address: string;
      readonly profile: ProfileName;
      readonly capabilities: readonly Capability[];
      /** Absent: all is up to the rules. */
      readonly form?: MailForm;
      readonly at: Instant;
    };

export type PartnerRefusal = 'malformed';

export interface Partner {
  readonly address: string | null;
  readonly announced: (Announcement & { readonly learntAt: Instant }) | null;
  /** Null: as announced. */
  readonly profile: { readonly name: ProfileName; readonly capabilities: readonly Capability[] } | null;
  readonly form?: MailForm | undefined;
}

export const partnerDecider: Decider<PartnerCommand, PartnerEvent, Partner, PartnerRefusal> = {
  zero: { address: null, announced: null, profile: null },
  decide,
  evolve,
  schemas: { PartnerCapabilitiesLearnt: 1, PartnerProfileChosen: 2, PartnerErased: 1 },
  schemaOf: (event) => (event.type === 'PartnerProfileChosen' && isNew(event) ? 2 : 1),
};

const isNew = ({
  form,
  profile,
  address,
}: PartnerEvent & { readonly type: 'PartnerProfileChosen' }): boolean =>
  form !== undefined || EXACT.has(profile) || profile.startsWith('own-') || !address.includes('@');

/** What an operator chose for an address goes before what was chosen for its domain. */
export function withDomain(partner: Partner, domain: Partner): Partner {
  const form = { ...domain.form, ...partner.form };
  const profile = partner.profile ?? domain.profile;
  return { ...partner, profile, form: partner.form || domain.form ? form : undefined };
}

/** What counts when something is sent to this partner; null: nothing is known. */
export function capabilitiesInUse(partner: Partner): readonly Capability[] | null {
  const { profile, announced } = partner;
  if (profile && prefersPostQuantum(partner)) {
    return [...profile.capabilities, ...(announced?.capabilities ?? [])];
  }
  return profile?.capabilities ?? announced?.capabilities ?? null;
}

/** A certificate with an ML-KEM key goes before one that is in use, since an operator says so. */
export const prefersPostQuantum = ({ profile }: Partner): boolean => profile?.name === 'post-quantum';

/** More capabilities than any program has; a profile or an announcement beyond it is a fault. */
const CAPABILITIES_MAX = 64;

/**
 * A new announcement replaces an old one at once when the old one is older than this. Before, only what both hold
 * counts: someone with two mail programs sends two lists in turn, reads with either, and must not fill the log.
 */
const SETTLED_AFTER_MS = 7 * DAY_MS;

function decide(command: PartnerCommand, partner: Partner): Decision<PartnerEvent, PartnerRefusal> {
  if (command.type === 'ErasePartner')
    return partner.address === null ? accept() : accept({ type: 'PartnerErased', at: command.at });
  if (command.capabilities.length > CAPABILITIES_MAX) return refuse('malformed');
  const { address, capabilities, at } = command;
  switch (command.type) {
    case 'LearnCapabilities':
      return learn(command, partner);
    case 'ChooseProfile': {
      const { profile } = command;
      const { signForm, headers } = command.form ?? partner.form ?? {};
      const isSameForm = signForm === partner.form?.signForm && headers === partner.form?.headers;
      if (isSameForm && (partner.profile?.name ?? 'automatic') === profile) {
        if (sameList(partner.profile?.capabilities ?? [], capabilities)) return accept();
      }
      const form = { ...(signForm && { signForm }), ...(headers && { headers }) };
      const isFree = !signForm && !headers;
      const chosen = { type: 'PartnerProfileChosen', address, profile, capabilities, at } as const;
      return accept(isFree ? chosen : { ...chosen, form });
    }
  }
}

function learn(
  command: PartnerCommand & { type: 'LearnCapabilities' },
  { announced }: Partner,
): Decision<PartnerEvent, PartnerRefusal> {
  const { address, certificate, at } = command;
  const signedAt = Math.min(command.signedAt, at);
  // An old mail that is sent again must not bring back what was true then.
  if (announced && signedAt < announced.signedAt) return accept();
  const settled = !announced || at - announced.learntAt >= SETTLED_AFTER_MS;
  const capabilities = settled ? command.capabilities : common(announced.capabilities, command.capabilities);
  if (announced && sameList(announced.capabilities, capabilities)) return accept();
  return accept({ type: 'PartnerCapabilitiesLearnt', address, capabilities, certificate, signedAt, at });
}

const sameCapability = (a: Capability, b: Capability): boolean =>
  a.oid === b.oid && a.parameters === b.parameters;

function sameList(a: readonly Capability[], b: readonly Capability[]): boolean {
  return a.length === b.length && a.every((item, at) => sameCapability(item, b[at] as Capability));
}

function common(before: readonly Capability[], now: readonly Capability[]): readonly Capability[] {
  return before.filter((item) => now.some((other) => sameCapability(item, other)));
}

function evolve(partner: Partner, event: PartnerEvent): Partner {
  switch (event.type) {
    case 'PartnerErased':
      return partnerDecider.zero;
    case 'PartnerCapabilitiesLearnt': {
      const { address, capabilities, certificate, signedAt, at } = event;
      return { ...partner, address, announced: { capabilities, certificate, signedAt, learntAt: at } };
    }
    case 'PartnerProfileChosen': {
      const { address, profile, capabilities, form } = event;
      return {
        address,
        announced: partner.announced,
        profile: profile === 'automatic' ? null : { name: profile, capabilities },
        ...(form && { form }),
      };
    }
  }
}

/** Form of mail that the partner's program needs; what is absent is up to the rules. */
export interface MailForm {
  readonly signForm?: 'clear' | 'opaque' | undefined;
  /** The subject is never readable outside the encryption (RFC 9788), whatever the rule says. */
  readonly headers?: 'hidden' | undefined;
}
