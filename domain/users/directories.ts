/**
 * Directories of the company (Active Directory, LDAP) that the gateway reads by itself: what it takes from each, who gets a seat by it,
 * and how each of them is now.
 *
 * Stream `directories`. Recorded is what an operator sets, and when a directory begins or ends to be silent or to need an operator;
 * never that it was read.
 */
import { z } from 'zod';
import { addressKey } from '#domain/formats/address/address.ts';
import { accept, type Decider, type Decision, type Instant, refuse } from '#domain/kernel/decider.ts';

// A directory that is asked when a mail needs it: about whom, how long an answer counts, and what becomes of a mail while the
// directory is silent. Pure.

const PARTNERS_MAX = 200;

export const directoryLookupSchema = z.strictObject({
  /** Partners whom it knows, besides people of our own mail domains; nobody else is ever asked about. */
  partners: z
    .array(
      z
        .string()
        .trim()
        .max(320)
        .regex(
          /^(?:[^\s@,]+@)?[^\s@,.]+(?:\.[^\s@,.]+)+$/,
          'an address or a domain: jo@example.org, example.org',
        ),
    )
    .max(PARTNERS_MAX)
    .default([]),
  /** An answer counts for so long, also that it knows nobody. */
  answerMinutes: z.number().int().min(1).max(1440).default(15),
  /** While it is silent, what it said last counts for so long. */
  lastKnownHours: z.number().int().min(0).max(720).default(24),
  /** After that, a mail whose rule depends on it waits for so long. */
  waitMinutes: z.number().int().min(0).max(120).default(10),
  /** And is held then, or goes by the strictest of the rules that may be meant. */
  otherwise: z.enum(['hold', 'strictest']).default('hold'),
});

export type DirectoryLookup = z.infer<typeof directoryLookupSchema>;

/** A domain stands for everybody in it, and for nobody in its subdomains. */
export function isPartnerOf({ partners }: DirectoryLookup, address: string): boolean {
  const key = addressKey(address);
  const domain = key.slice(key.lastIndexOf('@') + 1);
  return partners.some((item) =>
    item.includes('@') ? addressKey(item) === key : item.toLowerCase() === domain,
  );
}

export const DIRECTORIES_STREAM = 'directories';

const DIRECTORIES_MAX = 50;
const SERVERS_MAX = 10;
const GROUPS_MAX = 200;
const FOLLOWED_MAX = 50;
const REASONS_MAX = 20; // An operator reads some; the preview has all.

const text = (charactersMax: number) =>
  z
    .string()
    .trim()
    .max(charactersMax)
    .regex(/^[^\p{Cc}\u2028\u2029]*$/u, 'one line');
const listName = (usual: string) =>
  text(60)
    .min(1)
    .regex(/^[^/]*$/, 'a name without a slash')
    .default(usual);

/** `host` or `host:port` of servers that are asked where a directory refers to them; they get the same sign-in. */
export const followedServersSchema = z
  .array(
    z
      .string()
      .trim()
      .max(300)
      .regex(
        /^(?:\[[0-9a-f:.]+\]|[^\s/?#@:,;[\]]+)(?::\d{1,5})?$/i,
        'a host name only, such as dc1.berlin.example.org',
      ),
  )
  .max(FOLLOWED_MAX)
  .default([]);

export const directorySchema = z.strictObject({
  name: text(60).min(1),
  /** Domain controllers with the same entries; the first one that answers is read. */
  servers: z
    .array(
      z
        .string()
        .max(500)
        .regex(/^ldaps?:\/\/[^\s/?#@]+$/, 'ldaps:// followed by the host name'),
    )
    .min(1)
    .max(SERVERS_MAX),
  follow: followedServersSchema,
  /** TLS on the usual port, with `ldap://`. */
  startTls: z.boolean().default(false),
  /** PEM; whom the server's certificate must be from. Null: a public authority. */
  authority: z.string().max(100_000).nullable().default(null),
  /** Null: anonymous. `password` is a token that only `keys` opens. */
  user: z
    .strictObject({ dn: text(500).min(1), password: z.string().max(2000) })
    .nullable()
    .default(null),
  /** Empty: where the directory says that its entries are. */
  base: text(500).default(''),
  /** RFC 4515; empty: everybody with a mail address. */
  peopleFilter: text(1000).default(''),
  /** The same for groups; empty: all. */
  groupsFilter: text(1000).default(''),
  /** Attributes that are taken besides the usual ones. */
  columns: z.array(text(100).min(1)).max(100).default([]),
  /** Lists that rules ask; those of an import that the directory goes on with. */
  peopleList: listName('people'),
  groupsList: listName('groups'),
  everyMinutes: z.number().int().min(5).max(10_080).default(60),
  /** Null: it gives nobody a seat and takes none. */
  seats: z
    .strictObject({
      /** Who is in one of them, also by way of other groups; empty: everybody who is read. */
      groups: z.array(text(200).min(1)).max(GROUPS_MAX).default([]),
      /** Also those that operators have added until then: they leave with the directory, too. */
      takesOver: z.boolean().default(false),
    })
    .nullable()
    .default(null),
  /** Certificates in people's entries count as those of their own mail programs (`client-certificates.ts`). */
  readsCertificates: z.boolean().default(false),
  /** The gateway's certificates are written to `userCertificate`; `outlook`: to `userSMIMECertificate`, too. */
  publishes: z.enum(['no', 'yes', 'outlook']).default('no'),
  /** Asked when a mail needs it, about those whom no list has that follows it; null: never. */
  lookup: directoryLookupSchema.nullable().default(null),
  /** If more than this share of the people, of the seats or of a group would vanish, an operator is asked. */
  vanishPercentMax: z.number().int().min(0).max(100).default(10),
  /** Silent for longer: what is known is old enough for an alarm. */
  patienceHours: z.number().int().min(1).max(8760).default(72), // legacy name
});

export type DirectorySettings = z.infer<typeof directorySchema>;

/** Why nothing is changed before an operator has seen it. */
export interface HaltReason {
  /** `rule`: nobody would meet it any more; `name` says which, and why. */
  readonly what: 'people' | 'seats' | 'certificates' | 'group' | 'rule';
  readonly name: string;
  readonly before: number;
  readonly after: number;
}

export const endsRule = (halts: readonly HaltReason[]): boolean => halts.some(({ what }) => what === 'rule');

export type DirectoryCondition =
  /** `unwritten`: why certificates could not be published, although it was read. `doubts`: members of groups that are in doubt. */
  | { readonly kind: 'well'; readonly unwritten?: string; readonly doubts?: number }
  /** `since`: when it was last read. */
  | { readonly kind: 'silent'; readonly since: Instant; readonly why: string }
  | { readonly kind: 'halted'; readonly reasons: readonly HaltReason[] };

export interface Directory {
  readonly settings: DirectorySettings;
  /** An operator has seen what it changes, and let it. */
  readonly isStarted: boolean;
  readonly condition: DirectoryCondition;
}

export type DirectoriesCommand =
  | { readonly type: 'SetDirectory'; readonly settings: DirectorySettings; readonly at: Instant }
  | { readonly type: 'RemoveDirectory'; readonly name: string; readonly at: Instant }
  | { readonly type: 'StartDirectory'; readonly name: string; readonly at: Instant }
  | {
      readonly type: 'TellDirectoryCondition';
      readonly name: string;
      readonly condition: DirectoryCondition;
      readonly at: Instant;
    };

export type DirectoriesEvent =
  | { readonly type: 'DirectorySet'; readonly settings: DirectorySettings; readonly at: Instant }
  | { readonly type: 'DirectoryRemoved'; readonly name: string; readonly at: Instant }
  | { readonly type: 'DirectoryStarted'; readonly name: string; readonly at: Instant }
  | {
      readonly type: 'DirectoryConditionTold';
      readonly name: string;
      readonly condition: DirectoryCondition;
      readonly at: Instant;
    };

export type DirectoriesRefusal = 'malformed' | 'no-such-directory' | 'list-of-another-directory' | 'too-many';

/** By their names in lower case. */
export type Directories = ReadonlyMap<string, Directory>;

/** What people's seats name it by. */
export const directoryKey = (name: string): string => name.toLowerCase();

export const directoryNamed = (directories: Directories, name: string): Directory | null =>
  directories.get(directoryKey(name)) ?? null;

export const directoriesDecider: Decider<
  DirectoriesCommand,
  DirectoriesEvent,
  Directories,
  DirectoriesRefusal
> = {
  zero: new Map(),
  decide,
  evolve,
  schemas: { DirectorySet: 1, DirectoryRemoved: 1, DirectoryStarted: 1, DirectoryConditionTold: 1 }, // legacy name
};

function decide(
  command: DirectoriesCommand,
  directories: Directories,
): Decision<DirectoriesEvent, DirectoriesRefusal> {
  const { at } = command;
  if (command.type === 'SetDirectory') return decideSettings(command.settings, directories, at);
  const { name } = command;
  const known = directoryNamed(directories, name);
  if (command.type === 'RemoveDirectory')
    return known === null ? accept() : accept({ type: 'DirectoryRemoved', name, at });
  if (known === null) return refuse('no-such-directory');
  if (command.type === 'StartDirectory')
    return known.isStarted ? accept() : accept({ type: 'DirectoryStarted', name, at });
  const condition = shortened(command.condition);
  if (isSameCondition(known.condition, condition)) return accept();
  return accept({ type: 'DirectoryConditionTold', name, condition, at });
}

function decideSettings(
  given: DirectorySettings,
  directories: Directories,
  at: Instant,
): Decision<DirectoriesEvent, DirectoriesRefusal> {
  const read = directorySchema.safeParse(given);
  if (!read.success) return refuse('malformed');
  const settings = read.data;
  const others = [...directories]
    .filter(([key]) => key !== directoryKey(settings.name))
    .map(([, item]) => item.settings);
  const lists = [settings.peopleList, settings.groupsList].map(directoryKey);
  if (lists[0] === lists[1]) return refuse('malformed');
  // Each would take away what the other one has brought.
  if (
    others.some(
      (item) =>
        lists.includes(directoryKey(item.peopleList)) || lists.includes(directoryKey(item.groupsList)),
    )
  )
    return refuse('list-of-another-directory');
  const known = directoryNamed(directories, settings.name);
  if (known === null && directories.size >= DIRECTORIES_MAX) return refuse('too-many');
  if (JSON.stringify(known?.settings) === JSON.stringify(settings)) return accept();
  return accept({ type: 'DirectorySet', settings, at });
}

function evolve(before: Directories, event: DirectoriesEvent): Directories {
  const after = new Map(before);
  if (event.type === 'DirectorySet') {
    // Read through the schema: what an earlier version recorded gets what was added since.
    const settings = directorySchema.parse(event.settings);
    const known = directoryNamed(before, settings.name);
    const isStarted = known?.isStarted === true && hasSameScope(known.settings, settings);
    return after.set(directoryKey(settings.name), {
      settings,
      isStarted,
      condition: known?.condition ?? { kind: 'well' },
    });
  }
  const key = directoryKey(event.name);
  const known = before.get(key);
  if (event.type === 'DirectoryRemoved') after.delete(key);
  else if (known)
    after.set(
      key,
      event.type === 'DirectoryStarted'
        ? { ...known, isStarted: true }
        : { ...known, condition: event.condition },
    );
  return after;
}

/** Whoever changes what is taken, or who gets a seat, looks at the difference again before it counts. */
function hasSameScope(before: DirectorySettings, after: DirectorySettings): boolean {
  const taken = (item: DirectorySettings): string => {
    const { base, follow, peopleFilter, groupsFilter, peopleList, groupsList, seats } = item;
    const more = [seats, item.readsCertificates, item.publishes];
    return JSON.stringify([base, follow, peopleFilter, groupsFilter, peopleList, groupsList, ...more]);
  };
  return taken(before) === taken(after);
}

/** A rule is the last to be left out: the advice depends on it. */
function shortened(condition: DirectoryCondition): DirectoryCondition {
  if (condition.kind !== 'halted' || condition.reasons.length <= REASONS_MAX) return condition;
  const reasons = condition.reasons.toSorted((a, b) => Number(b.what === 'rule') - Number(a.what === 'rule'));
  return { kind: 'halted', reasons: reasons.slice(0, REASONS_MAX) };
}

/** A condition is recorded once, not at every retry, so differences in counts and wording are ignored. */
export function isSameCondition(a: DirectoryCondition, b: DirectoryCondition): boolean {
  if (a.kind === 'well' && b.kind === 'well')
    return (a.unwritten === undefined) === (b.unwritten === undefined) && a.doubts === b.doubts;
  if (a.kind !== 'halted' || b.kind !== 'halted') return a.kind === b.kind;
  const names = (reasons: readonly HaltReason[]): string =>
    reasons.map(({ what, name }) => `${what} ${name}`).join('\n');
  return names(a.reasons) === names(b.reasons);
}
