/** Warns that a list of messages may be incomplete, because some gateways did not respond. */
import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import type { MessagePage } from '#ui/api/types.ts';
import { Notice } from '#ui/components/notice.tsx';

interface UnreachableNoticeProps {
  /** If a gateway is listed twice, the last entry wins. */
  readonly unreachable: MessagePage['silent'];
}

/** Lists the gateways that did not respond, and says whether their messages are shown from a copy. */
export function UnreachableNotice({ unreachable }: UnreachableNoticeProps) {
  const { t } = useTranslation();
  const textsByName = new Map(unreachable.map((gateway) => [gateway.name, unreachableTexts(gateway, t)]));
  return [...textsByName].map(([name, { title, text }]) => (
    <Notice key={name} tone="warn" title={title}>
      {text}
    </Notice>
  ));
}

export function unreachableTexts({ name, hasCopy, isOutdated }: MessagePage['silent'][number], t: TFunction) {
  const missing = t(isOutdated ? 'mails.silent.untilUpgrade' : 'mails.silent.missing');
  return {
    title: t(isOutdated ? 'mails.silent.outdated' : 'mails.silent.title', { name }),
    text: hasCopy ? t('mails.silent.copy') : missing,
  };
}
