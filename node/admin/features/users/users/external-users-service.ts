/** The addresses outside our mail domains for which the gateway holds a key, a PDF password or a webmail account. */

import { addressKey } from '#domain/formats/address/address.ts';
import type { Language } from '#domain/kernel/language.ts';
import { memoised } from '#domain/kernel/memoised.ts';
import { pdfPairDecider, pdfPairStream } from '#domain/partners/pdf/pdf-pair.ts';
import { accountStream, webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import {
  type Actor,
  AdminRefusal,
  type Page,
  type PageRequest,
} from '#node/admin/server/api/admin-request.ts';
import { matchesSearch, paginate } from '#node/admin/server/api/list-rows.ts';
import { type AccountModels, withOfflineChanges } from '#node/admin/server/api/offline-view.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { listAccounts, type WebmailAccountState } from '#node/partners/webmail-accounts/manage-accounts.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { parseAddressInput } from './parse-address.ts';

export const EXTERNAL_SOURCES = ['smime', 'openpgp', 'pdf', 'webmail'] as const;
export type ExternalSource = (typeof EXTERNAL_SOURCES)[number];

/** A count is null if the caller may not read it. */
export interface ExternalUserRow {
  readonly address: string;
  /** Number of certificates, whether usable or not. */
  readonly smime: number | null;
  /** Number of OpenPGP keys, whether usable or not. */
  readonly openpgp: number | null;
  /** Number of senders with whom the user has, had or is invited to choose a PDF password. */
  readonly pdf: number | null;
  /** Null if there is no account, or if the caller may not read it. */
  readonly webmail: WebmailAccountState | null;
  /** The language that the user or an operator has chosen, if any. */
  readonly language?: Language;
}

interface ExternalUsersRequest extends PageRequest {
  /** What the caller may read. An address known only from another source is omitted. */
  readonly sources: readonly ExternalSource[];
  /** Lists only the users that have an entry in this source. */
  readonly having: ExternalSource | null;
}

/** Yields an address once for each certificate, key or PDF password that it has. */
function* holderAddresses(
  models: ReadModels,
  { pdf }: AccountModels,
  source: Exclude<ExternalSource, 'webmail'>,
): Iterable<string> {
  const { certificates, partnerKeys, keyAssignments } = models;
  if (source === 'pdf') {
    for (const { recipient } of pdf.pairs()) yield recipient;
    for (const { sender, recipient } of pdf.openInvitations())
      if (pdf.getPair(sender, recipient).passwords.length === 0) yield recipient;
    return;
  }
  for (const record of source === 'smime' ? certificates.all() : partnerKeys.all()) {
    const isOwnCertificate =
      'keyId' in record.facts && (record.facts.keyId !== null || record.origin === 'own-ca');
    const usages: readonly string[] = record.facts.usages;
    if (!isOwnCertificate && !usages.includes('ca')) yield* record.facts.addresses;
  }
  for (const { target, keys } of keyAssignments.all())
    for (const { key } of keys) if (target.includes('@') && key.startsWith(`${source}/`)) yield target;
}

/** One row for each address that any of the sources knows. */
function buildRows(
  models: ReadModels,
  view: AccountModels,
  sources: readonly ExternalSource[],
): ExternalUserRow[] {
  const initialCount = (source: ExternalSource): number | null => (sources.includes(source) ? 0 : null);
  const emptyCounts = {
    smime: initialCount('smime'),
    openpgp: initialCount('openpgp'),
    pdf: initialCount('pdf'),
    webmail: null,
  };
  const rows = new Map<string, { -readonly [Field in keyof ExternalUserRow]: ExternalUserRow[Field] }>();
  const getOrCreateRow = (text: string) => {
    const address = addressKey(text);
    return memoised(rows, address, () => ({ address, ...emptyCounts }));
  };
  for (const source of sources) {
    if (source === 'webmail') {
      for (const { address, state, isSuperseded } of listAccounts(view, view.webmail.accounts()))
        if (!isSuperseded) getOrCreateRow(address).webmail = state;
    } else {
      for (const address of holderAddresses(models, view, source)) getOrCreateRow(address)[source]! += 1;
    }
  }
  const languageSources = [
    ...(sources.includes('pdf') ? view.pdf.pairs() : []),
    ...(sources.includes('webmail') ? view.webmail.accounts() : []),
  ];
  for (const holder of languageSources) {
    const row = rows.get(addressKey('recipient' in holder ? holder.recipient : holder.address));
    if (row && holder.language) row.language = holder.language;
  }
  return [...rows.values()];
}

export function externalUsersService(deps: ServiceDeps) {
  const { models } = deps;
  return {
    /** Sorted by address unless the request says otherwise. */
    async list({ sources, having, ...request }: ExternalUsersRequest): Promise<Page<ExternalUserRow>> {
      const view = await withOfflineChanges(deps);
      const matchingRows = buildRows(models, view, sources)
        .filter((row) => matchesSearch(request.search, row.address) && (having === null || row[having]))
        .filter(({ address }) => !models.users.findOrganisation(address) && !parseDomainKeysAddress(address))
        .sort((a, b) => (a.address < b.address ? -1 : 1));
      return paginate(matchingRows, request);
    },
    /** The language is stored with the user's webmail accounts and PDF passwords, as when the user chooses it. */
    async setLanguage({ address, language }: { address: string; language: Language }, actor: Actor) {
      const key = addressKey(parseAddressInput(address));
      const accounts = models.webmail.listAccounts(key).filter(({ status }) => status === 'open');
      const pairs = [...models.pdf.pairs()].filter(({ recipient }) => addressKey(recipient) === key);
      if (accounts.length + pairs.length === 0) throw new AdminRefusal('unknown', 'users.noExternalAccount');
      for (const stream of accounts.map(accountStream)) {
        const command = { type: 'SetWebmailLanguage', language } as const;
        await perform(deps, webmailAccountDecider, stream, command, metaForStep(actor, stream));
      }
      for (const { sender, recipient } of pairs) {
        const stream = pdfPairStream(sender, recipient);
        await perform(
          deps,
          pdfPairDecider,
          stream,
          { type: 'SetPdfLanguage', language },
          metaForStep(actor, stream),
        );
      }
    },
  };
}
