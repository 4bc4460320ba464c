/**
 * The decision for one recipient, its reasons, and the delivery of each copy. A copy is one outgoing message that the rules produced
 * for this recipient.
 */

import { Group, List, Text } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { CopyTrace, MessageTrace, RecipientTrace } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { RowButton } from '../../components/buttons.tsx';
import { dialogTexts, ReasonDialog } from '../../components/form-dialog.tsx';
import { formatDateTime } from '../../components/format.tsx';
import { Card } from '../../components/layout.tsx';
import { TextLink } from '../../components/links.tsx';
import {
  BodyText,
  Caption,
  ItemTitle,
  LongText,
  MonoText,
  RowTitle,
  StatusBadge,
  type Tone,
} from '../../components/text.tsx';
import { reasonText } from '../../locale/reasons.ts';
import { describeManualAction } from './message-row.tsx';
import { QueuedActions } from './queued-actions.tsx';

const OUTCOME_TONES: Record<RecipientTrace['end'], Tone> = {
  delivered: 'good',
  deleted: 'none',
  hold: 'warn',
  'back-to-sender': 'bad',
};
const ATTEMPT_TONES: Record<CopyTrace['attempts'][number]['outcome'], Tone> = {
  delivered: 'good',
  deferred: 'warn',
  failed: 'bad',
  deleted: 'none',
  stopped: 'warn',
  resumed: 'calm',
};

function OutcomeBadge({ trace }: { trace: RecipientTrace }) {
  const { t } = useTranslation();
  const isDeleted =
    trace.acts.some(({ act }) => act === 'dropped') ||
    (trace.copies.length > 0 && trace.copies.every((copy) => copy.attempts.at(-1)?.outcome === 'deleted'));
  if (isDeleted) return <StatusBadge tone="none">{t('mailAct.dropped')}</StatusBadge>;
  return <StatusBadge tone={OUTCOME_TONES[trace.end]}>{t(`end.${trace.end}`)}</StatusBadge>;
}

interface RecipientCardProps {
  readonly spoolId: string;
  readonly trace: RecipientTrace;
  readonly answer: MessageTrace['answers'][number] | undefined;
}

export function RecipientCard({ spoolId, trace, answer: summary }: RecipientCardProps) {
  const { t } = useTranslation();
  return (
    <Card title={trace.recipient} aside={<OutcomeBadge trace={trace} />}>
      {summary && <Summary answer={summary} recipient={trace.recipient} />}
      <div>
        <RowTitle>{t('mail.why')}</RowTitle>
        <List size="sm" type="ordered" spacing={2}>
          {trace.reasons.map((reason, index) => (
            <List.Item key={reason}>{reasonText(trace.reasonCodes?.[index], reason, t)}</List.Item>
          ))}
        </List>
      </div>
      {trace.copies.map((copy) => (
        <CopyDetails key={copy.queueId} copy={copy} recipient={trace.recipient} />
      ))}
      {trace.mailbox && <WebmailStatus spoolId={spoolId} recipient={trace.recipient} marks={trace.mailbox} />}
    </Card>
  );
}

/** The attempts of one delivery, each with the server's reply. */
export function Attempts({ attempts }: { attempts: CopyTrace['attempts'] }) {
  const { t } = useTranslation();
  if (attempts.length === 0) return <StatusBadge tone="calm">{t('mail.waits')}</StatusBadge>;
  return attempts.map((attempt) =>
    attempt.by !== '' ? (
      <LongText key={attempt.atMs}>
        {describeManualAction(t(`attempt.${attempt.outcome}`), attempt, t)}{' '}
        <Text span size="xs" c="dimmed">
          {formatDateTime(attempt.atMs)}
        </Text>
      </LongText>
    ) : (
      <div key={attempt.atMs}>
        <Group gap="xs">
          <StatusBadge tone={ATTEMPT_TONES[attempt.outcome]}>{t(`attempt.${attempt.outcome}`)}</StatusBadge>
          <Caption>
            {formatDateTime(attempt.atMs)} · {attempt.host}
            {attempt.tls !== '' && ` · ${attempt.tls}`}
          </Caption>
        </Group>
        <MonoText>{attempt.answer}</MonoText>
      </div>
    ),
  );
}

/** The current status of a copy. The timeline lists the individual attempts. */
function CopyDetails({ copy, recipient }: { copy: CopyTrace; recipient: string }) {
  const { t } = useTranslation();
  const last = copy.attempts.at(-1)?.outcome;
  return (
    <div className="sg-copy">
      <RowTitle>{t(`protection.${copy.protection}`, copy.protection)}</RowTitle>
      {copy.deliverTo !== recipient && (
        <BodyText>{t('mail.deliverTo', { address: copy.deliverTo })}</BodyText>
      )}
      <StatusBadge tone={last ? ATTEMPT_TONES[last] : 'calm'}>
        {t(last ? `attempt.${last}` : 'mail.waits')}
      </StatusBadge>
      <QueuedActions queueId={copy.queueId} last={last} />
    </div>
  );
}

type ProtectionSummary = MessageTrace['answers'][number];

/** Explains in one sentence how a recipient's message was protected, with links to the deciding rule and the recipient's keys. */
function Summary({ answer: summary, recipient }: { answer: ProtectionSummary; recipient: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const methods =
    summary.kind === 'not-possible' ? summary.missing : summary.kind === 'encrypted' ? [summary.method] : [];
  const sentence = t(summary.rule === '' ? `answer.${summary.kind}-no-rule` : `answer.${summary.kind}`, {
    defaultValue: t(`answer.${summary.kind}`),
    rule: summary.rule,
    recipient,
    methods: methods.map((method) => t(`technology.${method}`, method)).join(', '),
    why: 'why' in summary ? t(`failure.${summary.why}`, summary.why) : '',
  });
  const isAboutKeys =
    summary.kind === 'not-possible' || ('why' in summary && summary.why.startsWith('recipient-key-missing'));
  return (
    <div>
      <ItemTitle>{sentence}</ItemTitle>
      <Group gap="md">
        {summary.rule !== '' && can('policy.state') && (
          <TextLink size="sm" to="/rules" hash={`rule:${summary.rule}`}>
            {t('answer.toRule')}
          </TextLink>
        )}
        {isAboutKeys && can('certificates.list') && (
          <TextLink size="sm" to="/certificates" search={{ search: recipient }}>
            {t('answer.toKeys', { recipient })}
          </TextLink>
        )}
      </Group>
    </div>
  );
}

interface WebmailStatusProps {
  readonly spoolId: string;
  readonly recipient: string;
  readonly marks: NonNullable<RecipientTrace['mailbox']>;
}

/** The status of a message in the recipient's webmail mailbox. An unread message can be recalled. */
function WebmailStatus({ spoolId, recipient, marks: mailboxEvents }: WebmailStatusProps) {
  const { t } = useTranslation();
  const can = useCan();
  const [confirming, setConfirming] = useState(false);
  const last = mailboxEvents.at(-1);
  const isUnread = mailboxEvents.every(({ act }) => act === 'announced');
  return (
    <Group gap="sm">
      {last && (
        <StatusBadge tone={last.act === 'read' || last.act === 'answered' ? 'good' : 'calm'} wraps>
          {t(`inMailbox.${last.act}`, { time: formatDateTime(last.atMs) })}
        </StatusBadge>
      )}
      {isUnread && can('webmail.recall') && (
        <RowButton onClick={() => setConfirming(true)}>{t('recall.action')}</RowButton>
      )}
      <ReasonDialog
        opened={confirming}
        {...dialogTexts(t, 'recall', { recipient })}
        dangerous
        onClose={() => setConfirming(false)}
        onConfirm={(reason) => api.webmail.recall.mutate({ spoolId, recipient, reason })}
        success={t('recall.done')}
        invalidates={[['mail']]}
      />
    </Group>
  );
}
