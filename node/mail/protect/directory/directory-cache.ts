/**
 * What lists and directories say of people (domain/users/people-list.ts, domain/users/directories.ts). A directory that may be
 * asked when a mail needs it is asked about nobody but people of our domains and of the partners that it is set for.
 *
 * Answers are kept for a while, also that nobody has the address. One question at a time goes to a directory, about all for whom
 * mails wait then; one that is silent is left alone for SILENT_MS.
 */

import { setTimeout as wait } from 'node:timers/promises';
import type { LRUCache } from 'lru-cache';
import { addressKey } from '#domain/formats/address/address.ts';
import { type PersonFacts, UNLISTED } from '#domain/policy/facts.ts';
import {
  type Directory,
  type DirectoryLookup,
  type DirectorySettings,
  isPartnerOf,
} from '#domain/users/directories.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { openSecret } from '../context/context.ts';
import { readPeople } from './ldap-lookup.ts';
import { type PeopleDirectory, together } from './user-directory.ts';

const WAIT_MS = 5000; // A mail is held up by a slow directory no longer; the answer serves the next try.
const ANSWER_MS = 10_000; // Of one server.
const SILENT_MS = 20_000; // Mails that wait are tried again within half a minute.
const PEOPLE_MAX = 20; // In one question.
const ANSWERS_MAX = 50_000; // Of a busy hour; an answer is some hundred octets.

interface Answer {
  readonly atMs: number;
  /** Null: it knows nobody with the address. */
  readonly person: PersonFacts | null;
}

interface Asked {
  /** By `addressKey`. */
  readonly answers: LRUCache<string, Answer>;
  /** Null: it answers. */
  silence: { readonly untilMs: number; readonly why: string } | null;
  /** That answered last: it is asked first. */
  server: string | null;
  readonly ask: (addresses: readonly string[]) => Promise<void>;
}

interface AskedPeoplePorts {
  readonly models: Pick<ReadModels, 'directory' | 'directories' | 'people' | 'reach'>;
  readonly fetch: Pick<FetchPort, 'searchDirectory'>;
  readonly keys: Pick<KeysPort, 'openToken'>;
  readonly nowMs: () => number;
}

/** What one directory says of somebody, as rules are told it. */
export interface Said {
  readonly directory: string;
  readonly person: PersonFacts;
  /** When it said so; null: it has not. */
  readonly atMs: number | null;
  /** Why it is silent; empty: it is not. */
  readonly silence: string;
}

export interface AskedPeople extends PeopleDirectory {
  /** Of those that are asked about this person; those whose list is up to date are not. */
  saidOf(address: string): readonly Said[];
}

export function askedPeople({ models, fetch, keys, nowMs }: AskedPeoplePorts): AskedPeople {
  // By the settings themselves: what another server or filter has said does not count any more.
  const states = new WeakMap<DirectorySettings, Asked>();

  function stateOf(settings: DirectorySettings): Asked {
    const known = states.get(settings);
    if (known) return known;
    const ask = inBatches(PEOPLE_MAX, (people) => read(settings, made, people));
    const made: Asked = { answers: boundedCache(ANSWERS_MAX), silence: null, server: null, ask };
    states.set(settings, made);
    return made;
  }

  const isSilent = ({ silence }: Asked): boolean => silence !== null && silence.untilMs > nowMs();

  /** Tags are the person's own: directories know him without. */
  const known = (address: string): string => addressKey(models.reach.namesOf(address).at(-1) ?? address);

  /** Until when the list of this directory was right about somebody who is in it; null: he is in none that follows it. */
  function listedUntil({ settings, isStarted, condition }: Directory, address: string): number | null {
    const name = entryKey(models.directory.nameOf(address) ?? address);
    if (!isStarted || !models.directory.list(settings.peopleList)?.entries.has(name)) return null;
    if (condition.kind === 'well') return Number.POSITIVE_INFINITY;
    return condition.kind === 'silent' ? condition.since : 0;
  }

  function askable(address: string): { readonly directory: Directory; readonly lookup: DirectoryLookup }[] {
    return models.directories.all().flatMap((directory) => {
      const { lookup } = directory.settings;
      if (!lookup || listedUntil(directory, address) === Number.POSITIVE_INFINITY) return [];
      const isKnown = models.people.domainOf(address) !== null || isPartnerOf(lookup, address);
      return isKnown ? [{ directory, lookup }] : [];
    });
  }

  function said(directory: Directory, lookup: DirectoryLookup, address: string): Said {
    const { settings } = directory;
    const state = stateOf(settings);
    const answer = state.answers.get(address);
    const listed = listedUntil(directory, address);
    const silent = isSilent(state);
    const answerMs = lookup.answerMinutes * 60_000;
    const countsMs = silent ? Math.max(answerMs, lookup.lastKnownHours * 3_600_000) : answerMs;
    const counts = nowMs() - Math.max(answer?.atMs ?? 0, listed ?? 0) < countsMs;
    const unknown = {
      addresses: [address],
      because: silent ? ('silent' as const) : ('not-asked' as const),
      directory: settings.name,
      otherwise: lookup.otherwise,
      waitMs: lookup.waitMinutes * 60_000,
      ...(listed !== null && { isOld: true as const }),
    };
    return {
      directory: settings.name,
      person: counts ? (answer?.person ?? UNLISTED) : { ...UNLISTED, unknown },
      atMs: answer?.atMs ?? null,
      silence: silent ? (state.silence?.why ?? '') : '',
    };
  }

  async function read(settings: DirectorySettings, state: Asked, people: readonly string[]): Promise<void> {
    // Mails ask again while an answer is under way.
    const answerMs = (settings.lookup?.answerMinutes ?? 0) * 60_000;
    const open = people.filter((one) => nowMs() - (state.answers.get(one)?.atMs ?? 0) >= answerMs);
    if (open.length === 0 || isSilent(state)) return;
    let why = '';
    for (const server of new Set([...(state.server ? [state.server] : []), ...settings.servers])) {
      try {
        const user = settings.user && {
          ...settings.user,
          password: await openSecret(keys, settings.user.password),
        };
        const found = await readPeople(fetch, { ...settings, server, user }, open, ANSWER_MS);
        for (const [address, person] of found) state.answers.set(address, { atMs: nowMs(), person });
        Object.assign(state, { silence: null, server });
        return;
      } catch (error) {
        why ||= (error as Error).message;
      }
    }
    state.silence = { untilMs: nowMs() + SILENT_MS, why };
  }

  const saidOf = (written: string): Said[] => {
    const address = known(written);
    return askable(address).map(({ directory, lookup }) => said(directory, lookup, address));
  };

  return {
    saidOf,
    about: (address) =>
      saidOf(address)
        .map(({ person }) => person)
        .reduce(together, models.directory.about(models.reach.namesOf(address))),
    async ask(addresses) {
      const people = new Map<DirectorySettings, string[]>();
      for (const address of new Set(addresses.map(known)))
        for (const { directory, lookup } of askable(address)) {
          const { settings } = directory;
          if (said(directory, lookup, address).person.unknown?.because === 'not-asked')
            people.set(settings, [...(people.get(settings) ?? []), address]);
        }
      const asked = Promise.all([...people].map(([settings, own]) => stateOf(settings).ask(own)));
      await Promise.race([asked, wait(WAIT_MS, undefined, { ref: false })]);
    },
  };
}

/** One question at a time, about everybody who was asked about while the one before was under way. */
function inBatches(
  sizeMax: number,
  ask: (all: readonly string[]) => Promise<void>,
): (some: readonly string[]) => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  let next: { readonly all: Set<string>; readonly done: Promise<void> } | null = null;

  async function askAll(all: ReadonlySet<string>): Promise<void> {
    const list = [...all];
    for (let at = 0; at < list.length; at += sizeMax) await ask(list.slice(at, at + sizeMax));
  }

  return (some) => {
    if (next === null) {
      const all = new Set<string>();
      const begin = (): Promise<void> => {
        next = null;
        return askAll(all);
      };
      last = last.then(begin, begin);
      next = { all, done: last };
    }
    for (const one of some) next.all.add(one);
    return next.done;
  };
}
