/**
 * A search: whole addresses, fingerprints and 64-bit key ids are taken out of the filter, each is asked for, and the filter
 * then chooses among what was found. So a filter without one of them finds nobody, whatever it says about names.
 *
 * Mail programs put a star behind what was typed (`mail=jo@example.org*`) or before it; an address is whole with it, too.
 */
import { addressOfUserId } from '#node/formats/crypto/openpgp/user-id-address.ts';
import type { Found, KeySource } from '#node/partners/key-server/lookup/rate-limit.ts';
import { entryOfKey, entryOfPerson } from './entries.ts';
import { attributeName, type Filter, matches } from './filter.ts';
import { type Entry, RESULT, type ResultCode, type SearchRequest } from './message.ts';
import { firstPartOf } from './names.ts';
import { rootEntry, serverEntry } from './server-entries.ts';

/** A partner's mail to several people of ours; more are asked for one after the other. */
const QUESTIONS_MAX = 20;

const KEY_IDS = new Set(['pgpcertid', 'gpgfingerprint', 'gpgsubfingerprint', 'gpgsubcertid']);
const ID = /^(?:0x)?([0-9a-f]{16}|[0-9a-f]{40}|[0-9a-f]{64})$/i;

export interface SearchEnd {
  readonly code: ResultCode;
  readonly detail: string;
  readonly entries: readonly Entry[];
}

export type Search = (request: SearchRequest, client: string) => Promise<SearchEnd>;

/** `tls`: StartTLS is possible. */
export function directorySearch({ keys, lookUp }: KeySource, tls: boolean): Search {
  const find = async (client: string, question: Question, parent: string): Promise<Found<Entry>> =>
    lookUp(client, async () => {
      if ('id' in question) {
        const key = await keys.ofKey({ id: question.id });
        return key && entryOfKey(key, parent);
      }
      const person = await keys.ofAddress({ address: question.address });
      return person && entryOfPerson(person, parent);
    });

  return async ({ base, scope, sizeLimit, typesOnly, filter, attributes }, client) => {
    const place = firstPartOf(base);
    const named = place && questionOf(place.type, place.value); // The entry of a person or key.
    if (scope === 'base' && !named) {
      const entry = place === null ? rootEntry(tls) : serverEntry(base, place);
      return ended(fits(entry, filter) ? [chosen(entry, attributes, typesOnly)] : []);
    }
    // An entry has nothing below it.
    const questions = named ? [named] : questionsOf(filter);
    if (questions.length > QUESTIONS_MAX)
      return failed(RESULT.adminLimitExceeded, `ask for ${QUESTIONS_MAX} people at once`);
    const parent = named ? (place?.parent ?? '') : base;
    const answers = await Promise.all(questions.map((question) => find(client, question, parent)));
    if (answers.some(({ kind }) => kind === 'unavailable'))
      return failed(RESULT.unavailable, 'not available at the moment');
    if (answers.some(({ kind }) => kind === 'too-many'))
      return failed(RESULT.busy, 'too many questions from your address: ask again later');
    const found = answers.flatMap((answer) => (answer.kind === 'found' ? [answer.value] : []));
    const fitting = found.filter((entry) => fits(entry, filter));
    const limit = sizeLimit > 0 && fitting.length > sizeLimit ? sizeLimit : fitting.length;
    const entries = fitting.slice(0, limit).map((entry) => chosen(entry, attributes, typesOnly));
    return limit < fitting.length ? { ...ended(entries), code: RESULT.sizeLimitExceeded } : ended(entries);
  };
}

const ended = (entries: readonly Entry[]): SearchEnd => ({ code: RESULT.success, detail: '', entries });
const failed = (code: ResultCode, detail: string): SearchEnd => ({ code, detail, entries: [] });

type Question = { readonly address: string } | { readonly id: string };

/** Each once. */
function questionsOf(filter: Filter): Question[] {
  const found = new Map<string, Question>();
  const look = (part: Filter): void => {
    if (part.kind === 'and' || part.kind === 'or') for (const one of part.parts) look(one);
    else if (part.kind === 'not') look(part.part);
    else if (part.kind === 'equal' || part.kind === 'like') {
      const pieces = part.kind === 'equal' ? [part.value] : part.pieces.filter((piece) => piece !== '');
      const question = pieces.length === 1 ? questionOf(part.attribute, pieces[0] as string) : null;
      if (question) found.set(JSON.stringify(question), question);
    }
  };
  look(filter);
  return [...found.values()];
}

function questionOf(attribute: string, value: string): Question | null {
  const [, id] = KEY_IDS.has(attribute) ? (ID.exec(value) ?? []) : [];
  if (id !== undefined) return { id: id.toLowerCase() };
  const address = addressOfUserId(value.trim());
  return address === null ? null : { address };
}

/** Other names of attributes (RFC 4519, RFC 4524). */
const ALIASES: Readonly<Record<string, string>> = { rfc822mailbox: 'mail', commonname: 'cn', surname: 'sn' };

function fits({ attributes }: Entry, filter: Filter): boolean {
  const values = new Map(attributes.map(([name, all]) => [attributeName(name), all]));
  return matches(filter, (attribute) => values.get(ALIASES[attribute] ?? attribute) ?? []);
}

/** RFC 4511 §4.5.1.8: none and `*` stand for all, `1.1` for none. */
function chosen({ dn, attributes }: Entry, wanted: readonly string[], typesOnly: boolean): Entry {
  const names = new Set(wanted.map(attributeName));
  const all = wanted.length === 0 || names.has('*') || names.has('+');
  const kept = all ? attributes : attributes.filter(([name]) => names.has(attributeName(name)));
  return { dn, attributes: typesOnly ? kept.map(([name]) => [name, []] as const) : kept };
}
