/** Descriptions and notices that the message tables and the trace share. */
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { MessagePage, MessageRow } from '#ui/api/types.ts';
import { Notice } from '#ui/components/notice.tsx';
import { signatureState } from './signature-badge.tsx';

/** The gateways that handled the message. Empty for a standalone gateway. */
export function describeGateway({ gateways }: Pick<MessageRow, 'gateways'>, t: TFunction): string[] {
  return gateways.map(({ name, isCopy }) => (isCopy ? t('mails.copy', { name }) : name));
}

/** Describes the message's protection on arrival if it had any, and otherwise on departure. */
export function describeProtection({ verdict, protections }: MessageRow, t: TFunction): string[] {
  const { encryption = 'none', signature = 'none', writtenIn } = verdict ?? {};
  if (writtenIn) return [t(`verdict.writtenIn.${writtenIn.place}`, { address: writtenIn.address })];
  const onArrival = [
    ...(encryption === 'none' ? [] : [t(`verdict.encryption.${encryption}`)]),
    ...(verdict && signature !== 'none' ? [t(`verdict.signature.${signatureState(verdict)}`)] : []),
  ];
  return onArrival.length > 0
    ? onArrival
    : protections.map((protection) => t(`protection.${protection}`, protection));
}

/** For example, “deleted by olga: sent by accident”. `actionLabel` is already translated. */
export function describeManualAction(
  actionLabel: string,
  { by, reason }: Record<'by' | 'reason', string>,
  t: TFunction,
): string {
  const name = by === 'cli' ? t('mailAct.cli') : by.replace(/^operator\//, '');
  return t(reason === '' ? 'mailAct.by' : 'mailAct.byWhy', { act: actionLabel, name, reason });
}

interface UnreachableNoticeProps {
  /** If a gateway is listed twice, the last entry wins. */
  readonly unreachable: MessagePage['silent'];
}

/** Lists the gateways that did not respond, and says whether their messages are shown from a copy. */
export function UnreachableNotice({ unreachable }: UnreachableNoticeProps) {
  const { t } = useTranslation();
  return [...new Map(unreachable.map((gateway) => [gateway.name, unreachableTexts(gateway, t)]))].map(
    ([name, { title, text }]) => (
      <Notice key={name} tone="warn" title={title}>
        {text}
      </Notice>
    ),
  );
}

export function unreachableTexts({ name, hasCopy, isOutdated }: MessagePage['silent'][number], t: TFunction) {
  const missing = t(isOutdated ? 'mails.silent.untilUpgrade' : 'mails.silent.missing');
  return {
    title: t(isOutdated ? 'mails.silent.outdated' : 'mails.silent.title', { name }),
    text: hasCopy ? t('mails.silent.copy') : missing,
  };
}
