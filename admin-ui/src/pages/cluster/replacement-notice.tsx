/** A member is being replaced: how far it is, the way on, and the way back. */
import { Button, Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { ClusterReplacement } from '../../api/types.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { stageText } from './stage-text.ts';

interface ReplacementNoticeProps {
  readonly replacement: ClusterReplacement;
  /** null: this operator may not. */
  readonly onResume: (() => void) | null;
  readonly onEnd: (() => void) | null;
}

export function ReplacementNotice({
  replacement: { name, now, reason },
  onResume,
  onEnd,
}: ReplacementNoticeProps) {
  const { t } = useTranslation();
  return (
    <Notice tone={now.stage === 'done' ? 'good' : 'calm'} title={t('cluster.replace.running', { name })}>
      <BodyText>{stageText(now, name, t)}</BodyText>
      <BodyText>{t('cluster.replace.why', { reason })}</BodyText>
      <Group mt="xs" gap="xs">
        {onResume !== null && (
          <Button size="xs" onClick={onResume}>
            {t('cluster.replace.goOn')}
          </Button>
        )}
        {onEnd !== null && (
          <SecondaryButton size="xs" onClick={onEnd}>
            {t('cluster.replace.end')}
          </SecondaryButton>
        )}
      </Group>
    </Notice>
  );
}
