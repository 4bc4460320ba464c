/** The mobile numbers of external users, as operators see and change them. */

import { addressKey } from '#domain/formats/address/address.ts';
import { getCountryCode, parsePhoneNumber } from '#domain/partners/sms/phone-number.ts';
import {
  type PhoneRecord,
  phoneNumberStream,
  phoneRecordDecider,
} from '#domain/partners/sms/phone-record.ts';
import { allowsCountry, type NumberRules } from '#domain/partners/sms/sms-settings.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import type { UserDirectory } from '#node/mail/directory/user-directory.ts';
import { lookUpNumber } from '#node/mail/sms/phone-numbers.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import { parseNumberTable } from './number-table.ts';

export interface PhoneNumberRow {
  readonly address: string;
  /** In international form. */
  readonly number: string;
  readonly source: 'operator' | 'sender' | 'directory';
  /** The sender who supplied the number in a subject line. */
  readonly sender: string | null;
  /** Null for a number from a directory. */
  readonly sinceMs: number | null;
}

export interface NumberImport {
  /** The number of imported rows; in a dry run, the number that would be imported. */
  readonly imported: number;
  /** The number of rows whose phone number is already stored. */
  readonly known: number;
  /** The rows that were not imported; `why` is the reason. */
  readonly rejected: readonly { readonly line: number; readonly why: string }[];
}

/** Converts a number as typed to the international form, or refuses it. */
export function parseAllowedNumber(text: string, rules: NumberRules): string {
  const number = parsePhoneNumber(text, rules.defaultCountry);
  if (number === null) throw new AdminRefusal('malformed', 'sms.invalidNumber');
  const country = getCountryCode(number);
  if (allowsCountry(rules, country)) return number;
  throw new AdminRefusal('not-allowed', 'sms.countryNotAllowed', { country });
}

interface Deps extends ServiceDeps {
  readonly directory: UserDirectory;
}

type PhoneNumberEntry = { readonly address: string; readonly number: string };

export function phoneNumbersService(deps: Deps) {
  return {
    /** Searches addresses only, because the numbers are encrypted. */
    async list({
      address,
      ...request
    }: PageRequest & { address?: string | undefined }): Promise<Page<PhoneNumberRow>> {
      if (address !== undefined) return paginate(await findRowsByAddress(deps, addressKey(address)), request);
      const entries = [...deps.models.phoneNumbers.byId]
        .filter(([candidate]) => matchesSearch(request.search, candidate))
        .map(([candidate, record]) => ({ address: candidate, record, sinceMs: record.at }))
        .sort((a, b) => (a.address < b.address ? -1 : 1));
      const { rows, total } = paginate(entries, request);
      return { rows: await Promise.all(rows.map((row) => toRow(deps, row.address, row.record))), total };
    },
    async set(entry: PhoneNumberEntry, actor: Actor): Promise<PhoneNumberEntry> {
      const valid = validateEntry(deps, entry);
      await storeNumber(deps, valid, actor);
      return valid;
    },
    async remove({ address }: { address: string }, actor: Actor) {
      await perform(
        deps,
        phoneRecordDecider,
        phoneNumberStream(parseAddressInput(address)),
        { type: 'RemovePhoneNumber' },
        actor,
      );
    },
    import: ({ base64, dryRun }: { base64: string; dryRun: boolean }, actor: Actor): Promise<NumberImport> =>
      importNumbers(deps, Buffer.from(base64, 'base64'), { dryRun }, actor),
  };
}

async function toRow(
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

async function findRowsByAddress(deps: Deps, address: string): Promise<PhoneNumberRow[]> {
  const { source } = await lookUpNumber(deps, address).catch(throwRefusal);
  if (source.kind === 'record') return [await toRow(deps, address, source.record)];
  if (source.kind !== 'directory') return [];
  return [{ address, number: source.number, source: 'directory', sender: null, sinceMs: null }];
}

function validateEntry({ models }: Deps, entry: PhoneNumberEntry): PhoneNumberEntry {
  const address = addressKey(parseAddressInput(entry.address));
  if (models.users.findDomain(address) !== null)
    throw new AdminRefusal('not-allowed', 'sms.externalUsersOnly');
  return { address, number: parseAllowedNumber(entry.number, models.sms.configuration.settings) };
}

async function storeNumber(deps: Deps, { address, number }: PhoneNumberEntry, actor: Actor): Promise<void> {
  const secret = await deps.keys.sealPhoneNumber({ address, number }).catch(throwRefusal);
  const command = { type: 'SetPhoneNumber', secret, country: getCountryCode(number), givenBy: null } as const;
  await perform(deps, phoneRecordDecider, phoneNumberStream(address), command, actor);
}

/** Repeating an interrupted import completes it. */
async function importNumbers(
  deps: Deps,
  file: Uint8Array,
  { dryRun }: { dryRun: boolean },
  actor: Actor,
): Promise<NumberImport> {
  const { entries, rejected } = validateRows(deps, file);
  const counts = { imported: 0, known: 0 };
  for (const [address, rows] of Map.groupBy(entries, (entry) => entry.address)) {
    const entry = rows[0]!;
    const rejectRows = (reason: string): void => {
      for (const { line } of rows) rejected.push({ line, why: reason });
    };
    const record = deps.models.phoneNumbers.getState(address);
    if (rows.some(({ number }) => number !== entry.number)) {
      rejectRows('The table has different numbers for this address.');
    } else if (!record) {
      if (!dryRun) await storeNumber(deps, entry, metaForStep(actor, address));
      counts.imported += 1;
    } else if ((await toRow(deps, address, record)).number === entry.number) {
      counts.known += 1;
    } else {
      rejectRows('A different number is already stored for this address.');
    }
  }
  return { ...counts, rejected: rejected.sort((a, b) => a.line - b.line) };
}

function validateRows(deps: Deps, file: Uint8Array) {
  const entries: (PhoneNumberEntry & { readonly line: number })[] = [];
  const rejected: { line: number; why: string }[] = [];
  for (const { line, ...entry } of parseNumberTable(file)) {
    try {
      entries.push({ line, ...validateEntry(deps, entry) });
    } catch (error) {
      if (!(error instanceof AdminRefusal)) throw error;
      rejected.push({ line, why: error.message });
    }
  }
  return { entries, rejected };
}
