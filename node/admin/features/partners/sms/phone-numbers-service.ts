/** The mobile numbers of external users, as operators see and change them. */

import { addressKey } from '#domain/formats/address/address.ts';
import { countryCodeOf, parsePhoneNumber } from '#domain/partners/sms/phone-number.ts';
import {
  type PhoneRecord,
  phoneNumberStream,
  phoneRecordDecider,
} from '#domain/partners/sms/phone-record.ts';
import { allowsCountry, type NumberRules } from '#domain/partners/sms/sms-settings.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import {
  matches,
  paginate,
  perform,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import type { UserDirectory } from '#node/mail/protect/directory/user-directory.ts';
import { lookUpNumber } from '#node/mail/protect/sms/phone-numbers.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { numberTable } from './number-table.ts';

export interface PhoneNumberRow {
  readonly address: string;
  /** In international form. */
  readonly number: string;
  readonly source: 'operator' | 'sender' | 'directory';
  /** The sender who gave it in a subject. */
  readonly sender: string | null;
  /** Null for a number from a directory. */
  readonly sinceMs: number | null;
}

export interface NumberImport {
  /** In a dry run, those that would be imported. */
  readonly imported: number;
  /** The same number is already stored. */
  readonly known: number;
  readonly rejected: readonly { readonly line: number; readonly why: string }[];
}

/** Converts a number as typed to the international form, or refuses it. */
export function usableNumber(text: string, rules: NumberRules): string {
  const number = parsePhoneNumber(text, rules.defaultCountry);
  if (number === null) throw new AdminRefusal('malformed', 'sms.invalidNumber');
  const country = countryCodeOf(number);
  if (allowsCountry(rules, country)) return number;
  throw new AdminRefusal('not-allowed', 'sms.countryNotAllowed', { country });
}

interface Deps extends ServiceDeps {
  readonly directory: UserDirectory;
}

type Entry = { readonly address: string; readonly number: string };

export type PhoneNumbersService = ReturnType<typeof phoneNumbersService>;

export function phoneNumbersService(deps: Deps) {
  return {
    /** Searches addresses only, because the numbers are encrypted. */
    async list({
      address,
      ...request
    }: PageRequest & { address?: string | undefined }): Promise<Page<PhoneNumberRow>> {
      if (address !== undefined) return paginate(await rowsOfAddress(deps, addressKey(address)), request);
      const found = [...deps.models.phoneNumbers.byId]
        .filter(([one]) => matches(request.search, one))
        .map(([one, record]) => ({ address: one, record, sinceMs: record.at }))
        .sort((a, b) => (a.address < b.address ? -1 : 1));
      const { rows, total } = paginate(found, request);
      return { rows: await Promise.all(rows.map((row) => rowOf(deps, row.address, row.record))), total };
    },
    async set(entry: Entry, by: Actor): Promise<Entry> {
      const valid = validated(deps, entry);
      await store(deps, valid, by);
      return valid;
    },
    async remove({ address }: { address: string }, by: Actor) {
      await perform(
        deps,
        phoneRecordDecider,
        phoneNumberStream(addressOf(address)),
        { type: 'RemovePhoneNumber' },
        by,
      );
    },
    import: ({ base64, dryRun }: { base64: string; dryRun: boolean }, by: Actor): Promise<NumberImport> =>
      importNumbers(deps, Buffer.from(base64, 'base64'), dryRun ? null : by),
  };
}

async function rowOf(
  { keys }: Deps,
  address: string,
  { secret, givenBy, at }: PhoneRecord,
): Promise<PhoneNumberRow> {
  const number = await keys.openPhoneNumber({ address, secret }).catch(throwRefusal);
  return {
    address,
    number,
    source: givenBy ? 'sender' : 'operator',
    sender: givenBy?.sender ?? null,
    sinceMs: at,
  };
}

async function rowsOfAddress(deps: Deps, address: string): Promise<PhoneNumberRow[]> {
  const { source } = await lookUpNumber(deps, address).catch(throwRefusal);
  if (source.kind === 'record') return [await rowOf(deps, address, source.record)];
  if (source.kind !== 'directory') return [];
  return [{ address, number: source.number, source: 'directory', sender: null, sinceMs: null }];
}

function validated({ models }: Deps, entry: Entry): Entry {
  const address = addressKey(addressOf(entry.address));
  if (models.people.domainOf(address) !== null)
    throw new AdminRefusal('not-allowed', 'sms.externalUsersOnly');
  return { address, number: usableNumber(entry.number, models.sms.configuration.settings) };
}

async function store(deps: Deps, { address, number }: Entry, by: Actor): Promise<void> {
  const secret = await deps.keys.sealPhoneNumber({ address, number }).catch(throwRefusal);
  const command = { type: 'SetPhoneNumber', secret, country: countryCodeOf(number), givenBy: null } as const;
  await perform(deps, phoneRecordDecider, phoneNumberStream(address), command, by);
}

/** A null `by` is a dry run. Repeating an interrupted import completes it. */
async function importNumbers(deps: Deps, file: Uint8Array, by: Actor | null): Promise<NumberImport> {
  const rejected: { line: number; why: string }[] = [];
  const entries = numberTable(file).flatMap(({ line, ...entry }) => {
    try {
      return [{ line, ...validated(deps, entry) }];
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      rejected.push({ line, why: error.message });
      return [];
    }
  });
  const counts = { imported: 0, known: 0 };
  for (const [address, rows] of Map.groupBy(entries, (entry) => entry.address)) {
    const entry = rows[0]!;
    const reject = (why: string): number => rejected.push(...rows.map(({ line }) => ({ line, why })));
    const record = deps.models.phoneNumbers.stateOf(address);
    if (rows.some(({ number }) => number !== entry.number))
      reject('The table has different numbers for this address.');
    else if (!record) {
      if (by) await store(deps, entry, metaForStep(by, address));
      counts.imported += 1;
    } else if ((await rowOf(deps, address, record)).number === entry.number) counts.known += 1;
    else reject('A different number is already stored for this address.');
  }
  return { ...counts, rejected: rejected.sort((a, b) => a.line - b.line) };
}
