/**
 * The company directories (LDAP, Entra ID, Google Workspace) that the gateway synchronises with: what it reads from each,
 * who gets a seat (a licence to sign and decrypt), and each directory's condition.
 *
 * Stream `directories`. It records the settings and changes of condition (unreachable, halted, healthy), but not
 * individual reads.
 */

import { z } from 'zod';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import {
  accept,
  type Decider,
  type Decision,
  type Instant,
  refuse,
  type Timed,
} from '#domain/kernel/decider.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { cloudDirectorySchema, cloudSource } from './cloud-directory.ts';

const PARTNERS_MAX = 200;

/**
 * Live lookups: which addresses are looked up, how long results are cached, and what happens to a message while the directory
 * is unreachable.
 */
export const directoryLookupSchema = z.strictObject({
  /** External addresses and domains to look up, in addition to our own mail domains. No others are ever looked up. */
  partners: z
    .array(
      z
        .string()
        .trim()
        .max(320)
        .regex(/^(?:[^\s@,]+@)?[^\s@,.]+(?:\.[^\s@,.]+)+$/, FIELD_MESSAGES.addressOrDomain),
    )
    .max(PARTNERS_MAX)
    .default([]),
  /** How long results are cached, including negative ones. */
  answerMinutes: z.number().int().min(1).max(1440).default(15),
  /** How long the last result stays valid while the directory is unreachable. */
  lastKnownHours: z.number().int().min(0).max(720).default(24),
  /** After that, how long a message waits if its rule depends on the lookup. */
  waitMinutes: z.number().int().min(0).max(120).default(10),
  /** The message is then quarantined, or handled by the strictest rule that might match. */
  otherwise: z.enum(['hold', 'strictest']).default('hold'),
});

export type DirectoryLookup = z.infer<typeof directoryLookupSchema>;

/** A domain matches all its addresses, but not those of its subdomains. */
export function isLookupPartner({ partners }: DirectoryLookup, address: string): boolean {
  const key = addressKey(address);
  const domain = getDomain(key);
  return partners.some((partner) =>
    partner.includes('@') ? addressKey(partner) === key : partner.toLowerCase() === domain,
  );
}

export const DIRECTORIES_STREAM = 'directories';

const DIRECTORIES_MAX = 50;
const SERVERS_MAX = 10;
const GROUPS_MAX = 200;
const REFERRAL_SERVERS_MAX = 50;
const REASONS_MAX = 20; // Enough for an operator to read; the preview shows them all.

const singleLineText = (charactersMax: number) =>
  z
    .string()
    .trim()
    .max(charactersMax)
    .regex(/^[^\p{Cc}\u2028\u2029]*$/u, FIELD_MESSAGES.singleLine);
const listNameSchema = (defaultName: string) =>
  singleLineText(60)
    .min(1)
    .regex(/^[^/]*$/, FIELD_MESSAGES.nameWithoutSlash)
    .default(defaultName);

/** The servers (`host` or `host:port`) to which referrals are followed, with the same credentials. */
export const referralServersSchema = z
  .array(
    z
      .string()
      .trim()
      .max(300)
      .regex(/^(?:\[[0-9a-f:.]+\]|[^\s/?#@:,;[\]]+)(?::\d{1,5})?$/i, FIELD_MESSAGES.hostNameOnly),
  )
  .max(REFERRAL_SERVERS_MAX)
  .default([]);

const directoryFields = z.strictObject({
  name: singleLineText(60).min(1),
  /** Entra ID or Google Workspace. If absent, the directory is read by LDAP from `servers`. */
  cloud: cloudDirectorySchema.optional(),
  /** Domain controllers with the same entries. The first that responds is used. */
  servers: z
    .array(
      z
        .string()
        .max(500)
        .regex(/^ldaps?:\/\/[^\s/?#@]+$/, FIELD_MESSAGES.ldapsHost),
    )
    .max(SERVERS_MAX)
    .default([]),
  follow: referralServersSchema,
  /** Use STARTTLS on an `ldap://` connection. */
  startTls: z.boolean().default(false),
  /** The CAs (PEM) to trust for the server's certificate, or null for the public CAs. */
  authority: z.string().max(100_000).nullable().default(null),
  /** Null for an anonymous bind. `password` is a sealed token that only the `keys` process can decrypt. */
  user: z
    .strictObject({ dn: singleLineText(500).min(1), password: z.string().max(2000) })
    .nullable()
    .default(null),
  /** The search base. If empty, the server's naming contexts are used. */
  base: singleLineText(500).default(''),
  /** An RFC 4515 filter, or one in the cloud provider's syntax. If empty, every entry with an email address. */
  peopleFilter: singleLineText(1000).default(''),
  /** The filter for groups. If empty, all groups. */
  groupsFilter: singleLineText(1000).default(''),
  /** Attributes to read in addition to the standard ones. */
  columns: z.array(singleLineText(100).min(1)).max(100).default([]),
  /** The lists that rules refer to. The directory takes over imported lists of the same names. */
  peopleList: listNameSchema('people'),
  groupsList: listNameSchema('groups'),
  everyMinutes: z.number().int().min(5).max(10_080).default(60),
  /** If null, the directory neither grants nor removes seats. */
  seats: z
    .strictObject({
      /** Direct and indirect members of these groups get a seat. If empty, every user read does. */
      groups: z.array(singleLineText(200).min(1)).max(GROUPS_MAX).default([]),
      /** Also manage the users that operators added earlier, who then lose their seat when they leave the directory. */
      takesOver: z.boolean().default(false),
    })
    .nullable()
    .default(null),
  /** Treat certificates in users' entries as those of their own mail clients (`client-certificates.ts`). */
  readsCertificates: z.boolean().default(false),
  /** Write the gateway's certificates to `userCertificate`, and with `outlook` also to `userSMIMECertificate`. */
  publishes: z.enum(['no', 'yes', 'outlook']).default('no'),
  /** Live lookups for addresses that are not in the lists synchronised from this directory. Null disables them. */
  lookup: directoryLookupSchema.nullable().default(null),
  /** Synchronisation halts for an operator if more than this share of the users, the seats or a group would disappear. */
  vanishPercentMax: z.number().int().min(0).max(100).default(10),
  /** An alert is raised when the directory has been unreachable for this long. */
  patienceHours: z.number().int().min(1).max(8760).default(72), // legacy name
});

/** The settings that need LDAP, with the values that they have for a cloud directory. */
export const WITHOUT_LDAP = {
  servers: [],
  follow: [],
  startTls: false,
  user: null,
  base: '',
  readsCertificates: false,
  publishes: 'no',
  lookup: null,
} as const;

export const directorySchema = directoryFields.superRefine((settings, context) => {
  const addProblem = (field: string, message: string): void =>
    context.addIssue({ code: 'custom', path: [field], message });
  if (settings.cloud === undefined) {
    if (settings.servers.length === 0) addProblem('servers', FIELD_MESSAGES.serverMissing);
    return;
  }
  for (const field of Object.keys(WITHOUT_LDAP) as (keyof typeof WITHOUT_LDAP)[])
    if (JSON.stringify(settings[field]) !== JSON.stringify(WITHOUT_LDAP[field]))
      addProblem(field, FIELD_MESSAGES.ldapOnly);
});

export type DirectorySettings = z.infer<typeof directorySchema>;

/** Why synchronisation is halted until an operator reviews it. */
export interface HaltReason {
  /**
   * `rule`: a rule would no longer match anyone; `name` says which and why. `namesake`: a group's name is in use, and
   * would gain members from a new group or from one of several with that name.
   */
  readonly what: 'people' | 'seats' | 'certificates' | 'group' | 'rule' | 'namesake';
  readonly name: string;
  /** The number of items before and after the pending synchronisation. */
  readonly before: number;
  readonly after: number;
}

export const breaksRule = (halts: readonly HaltReason[]): boolean =>
  halts.some((halt) => halt.what === 'rule');

export const hasOnlyNameClashes = (halts: readonly HaltReason[]): boolean =>
  halts.length > 0 && halts.every((halt) => halt.what === 'namesake');

export function describeHalt({ what, name, before, after }: HaltReason): string {
  if (what === 'rule') return `no user would match the rule ${name}`;
  if (what === 'namesake') return `group ${name} would gain members from a new group or one of the same name`;
  return `${what} ${name}: ${before} → ${after}`;
}

export type DirectoryCondition =
  /**
   * The directory is healthy.
   * `unwritten`: why certificates could not be published although reading succeeded. `doubts`: the number of group
   * members that could not be identified with certainty.
   */
  | { readonly kind: 'well'; readonly unwritten?: string; readonly doubts?: number }
  /** The directory is unreachable. `since` is the time of the last successful read, and `why` is the error. */
  | { readonly kind: 'silent'; readonly since: Instant; readonly why: string }
  | { readonly kind: 'halted'; readonly reasons: readonly HaltReason[] };

export interface Directory {
  readonly settings: DirectorySettings;
  /** An operator has previewed the changes and applied them. */
  readonly isStarted: boolean;
  readonly condition: DirectoryCondition;
}

export type DirectoriesCommand = Timed<
  | { type: 'SetDirectory'; settings: DirectorySettings }
  | { type: 'RemoveDirectory'; name: string }
  | { type: 'StartDirectory'; name: string }
  | { type: 'TellDirectoryCondition'; name: string; condition: DirectoryCondition }
>;

export type DirectoriesEvent = Timed<
  | { type: 'DirectorySet'; settings: DirectorySettings }
  | { type: 'DirectoryRemoved'; name: string }
  | { type: 'DirectoryStarted'; name: string }
  /** Records a change in the directory's condition. */
  | { type: 'DirectoryConditionTold'; name: string; condition: DirectoryCondition }
>;

export type DirectoriesRefusal = 'malformed' | 'no-such-directory' | 'list-of-another-directory' | 'too-many';

/** Keyed by lower-case name. */
export type Directories = ReadonlyMap<string, Directory>;

/** The key by which seats refer to a directory. */
export const directoryKey = (name: string): string => name.toLowerCase();

export const findDirectory = (directories: Directories, name: string): Directory | null =>
  directories.get(directoryKey(name)) ?? null;

export const directoriesDecider: Decider<
  DirectoriesCommand,
  DirectoriesEvent,
  Directories,
  DirectoriesRefusal
> = {
  initialState: new Map(),
  schemas: { DirectorySet: 2, DirectoryRemoved: 1, DirectoryStarted: 1, DirectoryConditionTold: 1 }, // legacy name
  minSchemaVersion: (event) => (event.type === 'DirectorySet' && event.settings.cloud ? 2 : 1),

  decide(command, directories) {
    const { at } = command;
    if (command.type === 'SetDirectory') return decideSettings(command.settings, directories, at);
    const { name } = command;
    const existing = findDirectory(directories, name);
    if (command.type === 'RemoveDirectory')
      return existing === null ? accept() : accept({ type: 'DirectoryRemoved', name, at });
    if (existing === null) return refuse('no-such-directory');
    if (command.type === 'StartDirectory')
      return existing.isStarted ? accept() : accept({ type: 'DirectoryStarted', name, at });
    const condition = truncateReasons(command.condition);
    if (isSameCondition(existing.condition, condition)) return accept();
    return accept({ type: 'DirectoryConditionTold', name, condition, at });
  },

  evolve(before, event) {
    const after = new Map(before);
    if (event.type === 'DirectorySet') {
      // Parsing fills in defaults for fields added since the event was recorded.
      const settings = directorySchema.parse(event.settings);
      const existing = findDirectory(before, settings.name);
      const isStarted = existing?.isStarted === true && hasSameScope(existing.settings, settings);
      return after.set(directoryKey(settings.name), {
        settings,
        isStarted,
        condition: existing?.condition ?? { kind: 'well' },
      });
    }
    const key = directoryKey(event.name);
    const existing = before.get(key);
    if (event.type === 'DirectoryRemoved') after.delete(key);
    else if (existing) {
      const change = event.type === 'DirectoryStarted' ? { isStarted: true } : { condition: event.condition };
      after.set(key, { ...existing, ...change });
    }
    return after;
  },
};

function decideSettings(
  input: DirectorySettings,
  directories: Directories,
  at: Instant,
): Decision<DirectoriesEvent, DirectoriesRefusal> {
  const parsed = directorySchema.safeParse(input);
  if (!parsed.success) return refuse('malformed');
  const settings = parsed.data;
  const otherDirectories = [...directories]
    .filter(([key]) => key !== directoryKey(settings.name))
    .map(([, directory]) => directory.settings);
  const lists = [settings.peopleList, settings.groupsList].map(directoryKey);
  if (lists[0] === lists[1]) return refuse('malformed');
  // Two directories that shared a list would remove each other's entries.
  const otherLists = otherDirectories.flatMap(({ peopleList, groupsList }) => [peopleList, groupsList]);
  if (otherLists.some((list) => lists.includes(directoryKey(list))))
    return refuse('list-of-another-directory');
  const existing = findDirectory(directories, settings.name);
  if (existing === null && directories.size >= DIRECTORIES_MAX) return refuse('too-many');
  if (JSON.stringify(existing?.settings) === JSON.stringify(settings)) return accept();
  return accept({ type: 'DirectorySet', settings, at });
}

/** A change to what is read, or to who gets a seat, must be previewed again before it takes effect. */
function hasSameScope(before: DirectorySettings, after: DirectorySettings): boolean {
  const scopeKey = (settings: DirectorySettings): string => {
    const { base, follow, peopleFilter, groupsFilter, peopleList, groupsList, seats, cloud } = settings;
    const { readsCertificates, publishes } = settings;
    const source = cloud && [cloudSource(cloud), cloud.provider === 'entra' && cloud.readsMailboxes];
    return JSON.stringify([
      base,
      follow,
      peopleFilter,
      groupsFilter,
      peopleList,
      groupsList,
      seats,
      readsCertificates,
      publishes,
      source,
    ]);
  };
  return scopeKey(before) === scopeKey(after);
}

/** Truncates the reasons, keeping those about rules first because the advice depends on them. */
function truncateReasons(condition: DirectoryCondition): DirectoryCondition {
  if (condition.kind !== 'halted' || condition.reasons.length <= REASONS_MAX) return condition;
  const reasons = condition.reasons.toSorted((a, b) => Number(b.what === 'rule') - Number(a.what === 'rule'));
  return { kind: 'halted', reasons: reasons.slice(0, REASONS_MAX) };
}

/** A condition is recorded once, not at every retry, so differences in counts and wording are ignored. */
export function isSameCondition(a: DirectoryCondition, b: DirectoryCondition): boolean {
  if (a.kind === 'well' && b.kind === 'well')
    return (a.unwritten === undefined) === (b.unwritten === undefined) && a.doubts === b.doubts;
  if (a.kind !== 'halted' || b.kind !== 'halted') return a.kind === b.kind;
  const haltKey = (reasons: readonly HaltReason[]): string =>
    reasons.map((halt) => `${halt.what} ${halt.name}`).join('\n');
  return haltKey(a.reasons) === haltKey(b.reasons);
}
