/**
 * The state of an external user: the capabilities that their mail client announced, any profile that an operator
 * chose instead, and the key that was trusted on first use.
 *
 * Stream `partner/<address>`, with the canonical address in lower case. Announcements are recorded only when they
 * change something, so the log does not grow with every message.
 */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Base64Url } from '#domain/kernel/canonical-json.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';

/** All spellings of an address share one stream. A whole domain has its own, without `@`. */
export const partnerStream = (target: string): string => `partner/${addressKey(target)}`;

/** One of SMIMECapabilities (RFC 8551 §2.5.2); `parameters` as encoded, null when absent. */
export interface Capability {
  readonly oid: string;
  readonly parameters: Base64Url | null;
}

/**
 * Built-in profiles. `strong`: the strongest algorithms we send. `compatible`: what every client reads. `automatic`: as
 * announced. `post-quantum`: as announced, but preferring ML-KEM and ML-DSA. `energy-market`: as the German energy
 * market requires, with AES-GCM or AES-CBC.
 */
export const PROFILE_NAMES = [
  'automatic',
  'strong',
  'compatible',
  'post-quantum',
  'energy-market',
  'energy-market-cbc',
] as const;
export type BuiltInProfile = (typeof PROFILE_NAMES)[number];
/** `own-…` is a profile defined by an extension. Its capabilities are stored in the log. */
export type ProfileName = BuiltInProfile | `own-${string}`;

/** Profiles whose algorithms are mandatory, not merely preferred. */
const MANDATORY_PROFILES: ReadonlySet<ProfileName> = new Set(['energy-market', 'energy-market-cbc']);

/** The profile's name if its algorithms are mandatory, otherwise null. */
export const mandatoryProfile = ({ profile }: Partner): ProfileName | null =>
  profile && MANDATORY_PROFILES.has(profile.name) ? profile.name : null;

/** Capabilities in the sender's order of preference, taken only from messages with a valid signature. */
export interface Announcement {
  readonly capabilities: readonly Capability[];
  /** Hex SHA-256 of the certificate that signed it. */
  readonly certificate: string;
  /** The signing time claimed by the signature, capped at the time of receipt. */
  readonly signedAt: Instant;
}

/** The message format that the user's client needs. The rules decide anything that is absent. */
export interface MessageFormat {
  readonly signForm?: 'clear' | 'opaque' | undefined;
  /** The subject is never readable outside the encryption (RFC 9788), whatever the rule says. */
  readonly headers?: 'hidden' | undefined;
}

interface FirstKey {
  readonly address: string;
  /** `smime/<sha256>` or `openpgp/<fingerprint>`. */
  readonly key: string;
  /** The domain whose DKIM signature vouched for the message. */
  readonly signingDomain: string;
}

export type PartnerCommand = Timed<
  | { type: 'ErasePartner' }
  /** `replaces` is the key that the caller knows to be pinned. */
  | ({ type: 'TrustOnFirstUse'; replaces: string | null } & FirstKey)
  | ({ type: 'LearnCapabilities'; address: string } & Announcement)
  | {
      type: 'ChooseProfile';
      address: string;
      profile: ProfileName;
      /** The profile's current capabilities. Empty for `automatic`. */
      capabilities: readonly Capability[];
      /** Unchanged if absent. */
      form?: MessageFormat | undefined;
    }
>;

export type PartnerEvent = Timed<
  | { type: 'PartnerErased' }
  | ({ type: 'KeyTrustedOnFirstUse' } & FirstKey)
  | ({ type: 'PartnerCapabilitiesLearnt'; address: string } & Announcement)
  | {
      type: 'PartnerProfileChosen';
      address: string;
      profile: ProfileName;
      capabilities: readonly Capability[];
      /** If absent, the rules decide. */
      form?: MessageFormat;
    }
>;

export type PartnerRefusal = 'malformed' | 'already-known';

export interface Partner {
  readonly address: string | null;
  readonly announced: (Announcement & { readonly learntAt: Instant }) | null;
  /** If null, the announced capabilities apply. */
  readonly profile: { readonly name: ProfileName; readonly capabilities: readonly Capability[] } | null;
  readonly form?: MessageFormat | undefined;
  /** The key that was trusted on first use, for encryption only. */
  readonly pinned?: { readonly key: string; readonly since: Instant };
}

const needsSchema2 = ({
  form,
  profile,
  address,
}: PartnerEvent & { readonly type: 'PartnerProfileChosen' }): boolean =>
  form !== undefined ||
  MANDATORY_PROFILES.has(profile) ||
  profile.startsWith('own-') ||
  !address.includes('@');

/** Merges in the domain's settings. Those chosen for the address take precedence. */
export function mergeDomainSettings(partner: Partner, domain: Partner): Partner {
  const form = { ...domain.form, ...partner.form };
  const profile = partner.profile ?? domain.profile;
  return { ...partner, profile, form: partner.form || domain.form ? form : undefined };
}

/** The capabilities that apply when sending to this user, or null if none are known. */
export function getEffectiveCapabilities(partner: Partner): readonly Capability[] | null {
  const { profile, announced } = partner;
  if (profile && prefersPostQuantum(partner)) {
    return [...profile.capabilities, ...(announced?.capabilities ?? [])];
  }
  return profile?.capabilities ?? announced?.capabilities ?? null;
}

/** Whether an operator chose to prefer an ML-KEM certificate over the one in use. */
export const prefersPostQuantum = ({ profile }: Partner): boolean => profile?.name === 'post-quantum';

/** More than any client announces. A longer profile or announcement is malformed. */
const CAPABILITIES_MAX = 64;

/**
 * A new announcement replaces one that is at least this old. Before then, only their intersection is kept: a user with
 * two mail clients alternates between two lists, may read with either, and must not fill the log.
 */
const SETTLED_AFTER_MS = 7 * DAY_MS;

export const partnerDecider: Decider<PartnerCommand, PartnerEvent, Partner, PartnerRefusal> = {
  initialState: { address: null, announced: null, profile: null },
  schemas: {
    PartnerCapabilitiesLearnt: 1,
    PartnerProfileChosen: 2,
    PartnerErased: 1,
    KeyTrustedOnFirstUse: 1,
  },
  minSchemaVersion: (event) => (event.type === 'PartnerProfileChosen' && needsSchema2(event) ? 2 : 1),

  decide(command, partner) {
    if (command.type === 'ErasePartner')
      return partner.address === null ? accept() : accept({ type: 'PartnerErased', at: command.at });
    if (command.type === 'TrustOnFirstUse') return decideFirstUse(command, partner);
    if (command.capabilities.length > CAPABILITIES_MAX) return refuse('malformed');
    switch (command.type) {
      case 'LearnCapabilities':
        return decideLearnCapabilities(command, partner);
      case 'ChooseProfile':
        return decideChooseProfile(command, partner);
    }
  },

  evolve(partner, event) {
    switch (event.type) {
      case 'PartnerErased':
        return partnerDecider.initialState;
      case 'KeyTrustedOnFirstUse':
        return { ...partner, address: event.address, pinned: { key: event.key, since: event.at } };
      case 'PartnerCapabilitiesLearnt': {
        const { address, capabilities, certificate, signedAt, at } = event;
        return { ...partner, address, announced: { capabilities, certificate, signedAt, learntAt: at } };
      }
      case 'PartnerProfileChosen': {
        const { address, profile, capabilities, form } = event;
        return {
          address,
          announced: partner.announced,
          ...(partner.pinned && { pinned: partner.pinned }),
          profile: profile === 'automatic' ? null : { name: profile, capabilities },
          ...(form && { form }),
        };
      }
    }
  },
};

function decideFirstUse(
  command: PartnerCommand & { type: 'TrustOnFirstUse' },
  partner: Partner,
): Decision<PartnerEvent, PartnerRefusal> {
  const { type: _, replaces, ...firstKey } = command;
  const pinned = partner.pinned?.key ?? null;
  if (pinned === firstKey.key) return accept();
  return pinned === replaces
    ? accept({ type: 'KeyTrustedOnFirstUse', ...firstKey })
    : refuse('already-known');
}

function decideChooseProfile(
  command: PartnerCommand & { type: 'ChooseProfile' },
  partner: Partner,
): Decision<PartnerEvent, PartnerRefusal> {
  const { address, profile, capabilities, at } = command;
  const { signForm, headers } = command.form ?? partner.form ?? {};
  const isSameForm = signForm === partner.form?.signForm && headers === partner.form?.headers;
  const isSameProfile =
    (partner.profile?.name ?? 'automatic') === profile &&
    isSameCapabilityList(partner.profile?.capabilities ?? [], capabilities);
  if (isSameForm && isSameProfile) return accept();
  const form = { ...(signForm && { signForm }), ...(headers && { headers }) };
  const isUnset = !signForm && !headers;
  const event = { type: 'PartnerProfileChosen', address, profile, capabilities, at } as const;
  return accept(isUnset ? event : { ...event, form });
}

function decideLearnCapabilities(
  command: PartnerCommand & { type: 'LearnCapabilities' },
  { announced }: Partner,
): Decision<PartnerEvent, PartnerRefusal> {
  const { address, certificate, at } = command;
  const signedAt = Math.min(command.signedAt, at);
  // A replayed old message must not restore outdated capabilities.
  if (announced && signedAt < announced.signedAt) return accept();
  const isSettled = !announced || at - announced.learntAt >= SETTLED_AFTER_MS;
  const capabilities = isSettled
    ? command.capabilities
    : intersection(announced.capabilities, command.capabilities);
  if (announced && isSameCapabilityList(announced.capabilities, capabilities)) return accept();
  return accept({ type: 'PartnerCapabilitiesLearnt', address, capabilities, certificate, signedAt, at });
}

const isSameCapability = (a: Capability, b: Capability): boolean =>
  a.oid === b.oid && a.parameters === b.parameters;

function isSameCapabilityList(a: readonly Capability[], b: readonly Capability[]): boolean {
  return (
    a.length === b.length &&
    a.every((capability, index) => isSameCapability(capability, b[index] as Capability))
  );
}

function intersection(
  previous: readonly Capability[],
  current: readonly Capability[],
): readonly Capability[] {
  return previous.filter((capability) => current.some((other) => isSameCapability(capability, other)));
}
