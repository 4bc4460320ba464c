/** A notice about a sample mail, written by the same code as the real ones. Pure. */

import { parseHeader } from '#domain/formats/mime/header.ts';
import { bodyNotice } from '#domain/mail/body-notice.ts';
import { reportText } from '#domain/mail/dsn.ts';
import { translations } from '#domain/mail/report-texts.ts';
import { statusReport } from '#domain/mail/status.ts';
import { NO_PROTECTION, type Verdict } from '#domain/mail/verdict.ts';
import { alertText } from '#domain/partners/notices/alert.ts';
import { ALL_DOMAINS, type NoticeText } from '#domain/partners/notices/notice-template.ts';
import { formatDateTime } from '#domain/partners/pdf/date-format.ts';
import { senderNotice } from '#domain/partners/pdf/sender-notice.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import type { NoticePreviewRequest } from './notices-types.ts';

const PARTNER = 'bob@partner.example';
const SIGNED: Verdict = {
  ...NO_PROTECTION,
  encryption: 'opened',
  signature: 'valid',
  signer: { name: 'Bob', addresses: [PARTNER], fingerprint: '', issuer: null, claimedAtMs: null },
};
const NO_HEADER = parseHeader(new Uint8Array(0), 0);

export function noticePreview(
  { domain, template, language, kind }: NoticePreviewRequest,
  nowMs: number,
): NoticeText {
  const own = template[language][kind];
  const inside = domain === ALL_DOMAINS ? 'example.org' : domain;
  const sender = `alice@${inside}`;
  const about = PDF_LABELS[language].subject;
  switch (kind) {
    case 'acknowledge': {
      const recipients = [
        { address: PARTNER, outcome: { kind: 'smime', isSigned: true } as const },
        { address: `carol@${inside}`, outcome: { kind: 'inside' } as const },
      ];
      const writtenAt = formatDateTime(nowMs, language);
      return senderNotice({ language, subject: about, writtenAt, recipients, stated: null, own });
    }
    case 'alert': {
      const recipients = [{ address: PARTNER, rule: '…' }];
      return alertText({
        language,
        sender,
        recipients,
        receivedAtMs: nowMs,
        traceId: 'gateway-1.1.01J…',
        own,
      });
    }
    case 'returned':
    case 'failed':
    case 'delayed':
    case 'relayed': {
      const text = kind === 'returned' ? translations('failures.recipient-key-missing') : '…';
      const status = { returned: '5.7.3', failed: '5.1.1', delayed: '4.4.1', relayed: '2.0.0' }[kind];
      const recipients = [{ address: PARTNER, text, status }];
      return reportText({ kind: kind === 'returned' ? 'failed' : kind, language, about, recipients, own });
    }
    case 'body': {
      const status = NO_HEADER ? statusReport(SIGNED, NO_HEADER, [], language) : '';
      return { subject: '', text: bodyNotice(status, language, own) };
    }
  }
}
