/** Who reads the mail of an absent colleague, with the keys that it can be protected for. */
import { type DeputyState, readersFor } from '#domain/users/deputy.ts';
import { entryKey } from '#domain/users/list-entry.ts';
import type { FactsQuestion, RecipientKeys } from '#node/mail/protect/pipeline/facts.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Ruling } from './ruling.ts';

/** Undefined for whoever is there. */
export async function absenceOf(
  models: ReadModels,
  address: string,
  { receivedAtMs }: FactsQuestion,
  { isOurs }: Ruling,
  keys: (of: string) => Promise<RecipientKeys>,
): Promise<RecipientKeys['absent']> {
  if (!isOurs(address)) return undefined;
  const { people } = models;
  const { readers, alone } = readersFor(address, receivedAtMs, (absent) =>
    deputyOf(models, absent, receivedAtMs),
  );
  // A mail domain may have been removed since, or have gone to another organisation.
  const organisation = people.organisationOf(address);
  const here = readers.filter((reader) => people.organisationOf(reader.address) === organisation);
  if (here.length === 0) return undefined;
  return {
    alone,
    readers: await Promise.all(here.map(async (reader) => ({ ...(await keys(reader.address)), ...reader }))),
  };
}

/** Whichever address of the absent one the deputy was appointed for: a mail may come to an older one, or one with a tag. */
function deputyOf(models: ReadModels, absent: string, atMs: number): DeputyState {
  const { deputies, directory, reach } = models;
  const found = reach
    .namesOf(absent)
    .flatMap((name) => addressesOfOwner(models, name))
    // Named before the address went to somebody else: for who had it then.
    .filter((address) => deputies.namedAtMs(address) >= directory.takenAtMs(address))
    .map((address) => deputies.of(address));
  return found.find((one) => one !== null && one.from <= atMs && atMs < one.until) ?? null;
}

/** Also those from before a rename, and those of somebody who has left. */
function addressesOfOwner(
  { directory, people }: Pick<ReadModels, 'directory' | 'people'>,
  address: string,
): string[] {
  const listed = directory.addressesOf(address);
  const { present, former } = directory.addressesOfAccount(address);
  // An operator may have given it to somebody whom no list has.
  const isGiven = (one: string): boolean => people.person(one)?.byOperator === true;
  if (former.includes(entryKey(address)) && isGiven(address)) return listed;
  return [...new Set([...listed, ...present, ...former.filter((one) => !isGiven(one))])];
}
