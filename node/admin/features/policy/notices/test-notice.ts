/** Builds and queues the email with which an operator tests a notice template. */

import { randomBytes } from 'node:crypto';
import { renderNotice } from '#domain/partners/notices/notice-body.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { buildNoticeMessage } from '#node/mail/notices/send-notice.ts';
import { buildSystemMailCopy, createSystemMailSigner } from '#node/mail/notices/system-mail.ts';
import { createQueueWriter } from '#node/storage/queue/queue-writer.ts';
import type { buildSampleNotice, NoticePreviewRequest } from './notice-preview.ts';

export function buildTestMessage(
  deps: ServiceDeps,
  sample: ReturnType<typeof buildSampleNotice>,
  { kind, language, to, domain }: Pick<NoticePreviewRequest, 'kind' | 'language' | 'domain'> & { to: string },
) {
  const { settings } = deps;
  const subject = `[Test] ${renderNotice(sample.notice, sample.letterhead, 'cid').subject}`;
  const { texts } = sample.letterhead;
  const id = `test-${randomBytes(8).toString('hex')}`;
  const ports = { ...deps, hostname: settings.hostname };
  return buildNoticeMessage(ports, {
    ...sample.notice,
    id,
    spoolId: `${settings.node}.0.${id}`,
    language,
    to,
    from: `postmaster@${domain}`,
    content: { ...sample.notice.content, subject },
    letterhead: {
      ...sample.letterhead,
      texts: texts && { ...texts, [kind]: { text: texts[kind]?.text ?? '', subject: '' } },
    },
  });
}

export async function queueTestMessage(
  deps: ServiceDeps,
  mail: ReturnType<typeof buildTestMessage>,
  to: string,
): Promise<void> {
  const { models, settings, layout } = deps;
  const ports = { ...deps, hostname: settings.hostname };
  const signSystemMail = createSystemMailSigner(models, { ...ports, scratch: layout.scratch });
  const copy = await buildSystemMailCopy(
    { ...mail, zone: models.users.findDomain(to) ? 'inside' : 'outside' },
    { ...ports, signSystemMail },
  );
  const queue = createQueueWriter(layout);
  await queue.write([copy]).finally(() => queue.close());
}
