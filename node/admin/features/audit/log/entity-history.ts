/** Collects the events that concern one certificate, key, user, rule or operator. */

import { stringify } from 'yaml';
import type { StoredEvent } from '#consensus/event-log.ts';
import { credentialsStream } from '#domain/admin/operators/credentials.ts';
import { operatorStream } from '#domain/admin/operators/operator.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { certificateStream } from '#domain/pki/certificates/certificate.ts';
import { anchorStream } from '#domain/pki/certificates/trust-anchor.ts';
import { exportStream } from '#domain/pki/keys/key-export.ts';
import { keyStream } from '#domain/pki/keys/key-record.ts';
import { partnerKeyStream } from '#domain/pki/keys/partner-key.ts';
import { type RuleSetEvent, ruleSetDecider, ruleSetStream } from '#domain/policy/rule-set-record.ts';
import { deputyStream } from '#domain/users/deputy.ts';
import { personStream } from '#domain/users/person.ts';
import { findCertificate, fingerprintIn } from '#node/admin/features/pki/certificates/known-certificates.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Entity, RuleChange } from './audit-types.ts';

interface HistoryEntry {
  readonly event: StoredEvent;
  readonly rule: RuleChange | null;
}

/** Oldest first; empty for an unknown entity. */
export async function historyOf(
  ledger: Pick<LedgerPort, 'readStream'>,
  models: ReadModels,
  entity: Entity,
): Promise<HistoryEntry[]> {
  const events: StoredEvent[] = [];
  for (const stream of new Set(streamsOf(models, entity))) events.push(...(await ledger.readStream(stream)));
  events.sort((a, b) => Number(a.position - b.position));
  return entity.of === 'rule'
    ? ruleChanges(events, entity.id)
    : events.map((event) => ({ event, rule: null }));
}

function streamsOf(models: ReadModels, { of, id, organisation }: Entity): string[] {
  switch (of) {
    case 'certificate':
    case 'key':
      return keyStreams(models, id);
    case 'person': {
      const address = addressOf(id);
      const keys = models.ownKeys.ofAddress(address).flatMap(({ facts }) => privateKeyStreams(facts.keyId));
      const certificates = models.certificates
        .ofAddress(address)
        .map(({ facts }) => certificateStream(facts.sha256));
      const openPgp = models.partnerKeys
        .ofAddress(address)
        .map(({ fingerprint }) => partnerKeyStream(fingerprint));
      return [personStream(address), deputyStream(address), ...keys, ...certificates, ...openPgp];
    }
    case 'rule':
      return [ruleSetStream(organisation ?? null)];
    case 'operator':
      return [operatorStream(id), credentialsStream(id)];
  }
}

const privateKeyStreams = (keyId: string): string[] => [keyStream(keyId), exportStream(keyId)];

/** `id` is `smime/<SHA-256>`, `openpgp/<fingerprint>` or a private key ID. A certificate and its key share one history. */
function keyStreams(models: ReadModels, id: string): string[] {
  const fingerprint = fingerprintIn(id);
  const ownKey = models.ownKeys.get(fingerprint)?.facts;
  if (ownKey) {
    const userCertificates =
      ownKey.owner.kind === 'person' ? models.certificates.ofAddress(ownKey.owner.address) : [];
    const keyCertificates = userCertificates.filter(({ facts }) => facts.keyId === ownKey.keyId);
    return [
      ...privateKeyStreams(ownKey.keyId),
      ...keyCertificates.map(({ facts }) => certificateStream(facts.sha256)),
    ];
  }
  const keyIds = [
    findCertificate(models, fingerprint)?.facts.keyId ?? [],
    models.ownKeys.allOfFingerprint(fingerprint).map(({ facts }) => facts.keyId),
  ].flat();
  return [
    certificateStream(fingerprint),
    anchorStream(fingerprint),
    partnerKeyStream(fingerprint),
    ...keyIds.flatMap(privateKeyStreams),
  ];
}

/** The publications that added, changed, moved or removed the named rule. */
function ruleChanges(events: readonly StoredEvent[], name: string): HistoryEntry[] {
  const changes: HistoryEntry[] = [];
  let last = { text: '', place: 0 };
  for (const event of events) {
    if (event.kind !== 'RuleBookPublished') continue;
    const published = decodeEvent<RuleSetEvent>(ruleSetDecider, event);
    const rules = 'book' in published ? published.book.rules : [];
    const rulePosition = rules.findIndex((rule) => rule.name === name) + 1;
    const text =
      rulePosition === 0 ? '' : stringify(rules[rulePosition - 1], { aliasDuplicateObjects: false });
    if (text === last.text && rulePosition === last.place) continue;
    const kind =
      last.place === 0 ? 'added' : rulePosition === 0 ? 'removed' : text === last.text ? 'moved' : 'changed';
    changes.push({ event, rule: { kind, place: rulePosition, before: last.text, after: text } });
    last = { text, place: rulePosition };
  }
  return changes;
}
