/** The parts that message lists share: rows, columns and notices. `signedAround` means that the signature is outside the encryption. */
import { Group } from '@mantine/core';
import { Link } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { MessagePage, MessageRow } from '../../api/types.ts';
import { RowTime } from '../../components/format.tsx';
import type { Column } from '../../components/list-view.ts';
import { Notice } from '../../components/notice.tsx';
import { BodyText, Caption, RowTitle, StatusBadge, type Tone } from '../../components/text.tsx';
import { signatureState } from './signature-badge.tsx';

export const STATE_TONES: Readonly<Record<MessageRow['state'], Tone>> = {
  'in-line': 'calm',
  held: 'warn',
  returned: 'bad',
  sending: 'calm',
  sent: 'good',
  deleted: 'none',
};

/** One message in a list: sender, recipients, time and status. */
export function MessageItem({ row }: { row: MessageRow }) {
  const { t } = useTranslation();
  const [first = '', ...others] = row.recipients;
  const details = [...describeProtection(row, t), ...describeGateway(row, t)];
  return (
    <Link to="/mails/$spoolId" params={{ spoolId: row.spoolId }} className="sg-row-link">
      <Group justify="space-between" wrap="nowrap" gap="sm">
        <RowTitle truncate>{row.sender ?? t('mails.nullSender')}</RowTitle>
        <RowTime atMs={row.atMs} />
      </Group>
      <Group justify="space-between" wrap="nowrap" gap="sm">
        <BodyText truncate>
          → {first}
          {others.length > 0 && ` ${t('mails.others', { count: others.length })}`}
        </BodyText>
        <StatusBadge tone={STATE_TONES[row.state]}>{t(`mailState.${row.state}`)}</StatusBadge>
      </Group>
      {details.length > 0 && <Caption truncate>{details.join(' · ')}</Caption>}
    </Link>
  );
}

/** The gateways that handled the message. Empty for a standalone gateway. */
export function describeGateway({ gateways }: Pick<MessageRow, 'gateways'>, t: TFunction): string[] {
  return gateways.map(({ name, isCopy }) => (isCopy ? t('mails.copy', { name }) : name));
}

/** Describes the message's protection on arrival if it had any, and otherwise on departure. */
export function describeProtection({ verdict, protections }: MessageRow, t: TFunction): string[] {
  const { encryption = 'none', signature = 'none', writtenIn } = verdict ?? {};
  if (writtenIn) return [t(`verdict.writtenIn.${writtenIn.place}`, { address: writtenIn.address })];
  const arrived = [
    ...(encryption === 'none' ? [] : [t(`verdict.encryption.${encryption}`)]),
    ...(verdict && signature !== 'none' ? [t(`verdict.signature.${signatureState(verdict)}`)] : []),
  ];
  return arrived.length > 0
    ? arrived
    : protections.map((protection) => t(`protection.${protection}`, protection));
}

/** For example, “deleted by olga: sent by accident”. `act` is the translated name of the action. */
export function describeManualAction(
  act: string,
  { by, reason }: Record<'by' | 'reason', string>,
  t: TFunction,
): string {
  const name = by === 'cli' ? t('mailAct.cli') : by.replace(/^operator\//, '');
  return t(reason === '' ? 'mailAct.by' : 'mailAct.byWhy', { act, name, reason });
}

interface UnreachableNoticeProps {
  /** If a gateway is listed twice, the last entry wins. */
  readonly silent: MessagePage['silent'];
  readonly isOldestFirst?: boolean;
}

/** Lists the gateways that did not respond, and says whether their messages are shown from a copy. */
export function UnreachableNotice({ silent: unreachable, isOldestFirst }: UnreachableNoticeProps) {
  const { t } = useTranslation();
  return [...new Map(unreachable.map(({ name, hasCopy }) => [name, hasCopy]))].map(([name, hasCopy]) => (
    <Notice key={name} tone="warn" title={t('mails.silent.title', { name })}>
      {t(hasCopy ? 'mails.silent.copy' : 'mails.silent.missing')}
      {isOldestFirst && ` ${t('mails.silent.earlier')}`}
    </Notice>
  ));
}

interface ListedMessage {
  readonly spoolId: string;
  readonly sender: string | null;
  readonly recipients: readonly string[];
  /** In the queue, the recipients who are still awaiting delivery. */
  readonly waiting?: readonly string[];
}

/** `time` names the row's timestamp field. */
export function messageColumns<Time extends string>(
  t: TFunction,
  time: Time,
): Column<ListedMessage & Record<Time, number>>[] {
  return [
    { label: t('list.time'), value: (row) => row[time], isTime: true, order: time },
    { label: t('list.sender'), value: (row) => row.sender, order: 'sender' },
    {
      label: t('list.recipient'),
      value: (row) => (row.waiting ?? row.recipients).join(' '),
      order: 'recipients',
    },
    { label: t('list.id'), value: (row) => row.spoolId },
  ];
}

interface EnvelopeLinesProps {
  /** Empty or null for the null sender. */
  readonly sender: string | null;
  readonly recipients: readonly string[];
  readonly atMs: number;
}

/** The two lines that show a message in a list: sender and age, then recipients. */
export function EnvelopeLines({ sender, recipients: [first = '', ...others], atMs }: EnvelopeLinesProps) {
  const { t } = useTranslation();
  return (
    <>
      <Group justify="space-between" wrap="nowrap" gap="sm">
        <RowTitle truncate>{sender || t('mails.nullSender')}</RowTitle>
        <RowTime atMs={atMs} />
      </Group>
      <BodyText truncate>
        → {first}
        {others.length > 0 && ` ${t('mails.others', { count: others.length })}`}
      </BodyText>
    </>
  );
}
