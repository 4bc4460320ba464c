/** Gives everybody in a list a seat; each line has its own result. */
import { personDecider, personStream } from '#domain/users/person.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  metaOf,
  refusal,
  type ServiceDeps,
  toRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { execute } from '#node/storage/ledger/execute.ts';
import { addressOf } from './parse-address.ts';
import { type ListedUser, parseUserList } from './user-list.ts';
import type { EnrolledEntry } from './users-types.ts';

const PEOPLE_MAX = 10_000; // In one request: some seconds.
const AT_ONCE = 50; // They share the writes to the disk.
const NAME_CHARS_MAX = 200;

export async function enrollList(deps: ServiceDeps, bytes: Uint8Array, by: Actor): Promise<EnrolledEntry[]> {
  const people = parseUserList(bytes);
  if (people.length > PEOPLE_MAX)
    throw new AdminRefusal(
      'malformed',
      `${people.length} people: more than ${PEOPLE_MAX}, use several files.`,
    );
  const entries: EnrolledEntry[] = [];
  try {
    for (let at = 0; at < people.length; at += AT_ONCE) {
      const some = people.slice(at, at + AT_ONCE).map((person) => enroll(deps, person, by));
      entries.push(...(await Promise.all(some)));
    }
    await awaitReadModels(deps);
    return entries;
  } catch (error) {
    throw toRefusal(error as Error);
  }
}

async function enroll(deps: ServiceDeps, person: ListedUser, by: Actor): Promise<EnrolledEntry> {
  try {
    const address = addressOf(person.address);
    const domain = deps.models.people.domainOf(address);
    if (!domain) throw new AdminRefusal('not-allowed', 'This address is in none of our mail domains.');
    const name = person.name.replace(/[\p{Cc}\u2028\u2029]+/gu, ' ').slice(0, NAME_CHARS_MAX);
    const { language } = domain.settings;
    const command = { type: 'EnrolPerson' as const, address, name, language, at: by.atMs };
    const meta = { ...metaOf(by), requestId: `${by.requestId}|${address}` };
    const done = await execute(deps.ledger, personDecider, personStream(address), command, meta);
    if (done.kind === 'refused') throw refusal(done.refusal);
    return { address, outcome: done.events.length > 0 ? 'enrolled' : 'already-known', note: '' };
  } catch (error) {
    if (!(error instanceof AdminRefusal)) throw error;
    return { address: person.address, outcome: 'refused', note: error.message };
  }
}
