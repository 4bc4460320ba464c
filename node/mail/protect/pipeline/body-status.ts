/** The report about a mail's protection in its text: what strangers wrote in its likeness goes, ours comes. */

import type { Language } from '#domain/kernel/language.ts';
import { bodyNotice, withBodyNotice } from '#domain/mail/body-notice.ts';
import { noticePhrases, withoutForgedNotice } from '#domain/mail/forged-notice.ts';
import type { Version } from '#domain/mail/line.ts';
import { statusReport } from '#domain/mail/status.ts';
import type { NoticeText } from '#domain/partners/notices/notice-template.ts';
import { sealedScratch } from '#node/storage/spool/sealed-scratch.ts';
import { entityOf } from './layer.ts';

interface BodyStatus {
  readonly place: 'top' | 'bottom';
  readonly language: Language;
  /** Of the reader's mail domain; absent: built in. */
  readonly own?: NoticeText | undefined;
  readonly isFromOutside: boolean;
  /** Where a changed mail lies meanwhile. */
  readonly scratch: string;
}

/** Signatures within each other that a stranger may have put around his text. */
const ROUNDS_MAX = 20;

export function withStatusInBody(
  version: Version,
  { place, language, own, isFromOutside, scratch }: BodyStatus,
): Version {
  const written = (pieces: Iterable<Uint8Array>): Version => {
    const kept = sealedScratch(scratch);
    for (const piece of pieces) kept.write(piece);
    const made = entityOf(kept.octets());
    if (!made) throw new Error('a mail that was readable is not any more');
    return { ...version, ...made };
  };
  const phrases = noticePhrases(own ? [own.text] : []);
  let clean = version;
  for (let round = 0; isFromOutside && round < ROUNDS_MAX; round += 1) {
    const pieces = withoutForgedNotice(clean.octets, clean.entity, phrases);
    if (pieces === null) break;
    clean = written(pieces);
  }
  const status = statusReport(clean.verdict, clean.entity.header, clean.takenOut ?? [], language);
  if (status === '') return clean;
  const notice = { text: bodyNotice(status, language, own) };
  const pieces = withBodyNotice(clean.octets, clean.entity, notice, place);
  return pieces === null ? clean : written(pieces);
}
