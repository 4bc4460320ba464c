/** A token, shown this one time: the line to type on the new machine, and until when it is good. */
import { Group, Stack } from '@mantine/core';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import type { ClusterToken } from '../../api/types.ts';
import { CopyTextButton } from '../../components/copy-text-button.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { formatDateTime } from '../../components/time.tsx';

const LOOPBACK = /^(127\.|localhost\b|\[?::1\]?)/;

interface JoinTokenProps {
  readonly token: ClusterToken;
  readonly isWitness: boolean;
  /** Further buttons. */
  readonly children?: ReactNode;
}

export function JoinToken({ token, isWitness, children }: JoinTokenProps) {
  const { t } = useTranslation();
  const command = `sealgate ${isWitness ? 'witness' : 'cluster'} join ${token.address} ${token.token}`;
  return (
    <Stack>
      <Notice tone="calm" title={t('cluster.token.once')}>
        {t('cluster.token.until', { time: formatDateTime(token.expiresAtMs) })}
      </Notice>
      {LOOPBACK.test(token.address) && (
        <Notice tone="warn">{t('cluster.token.loopback', { address: token.address })}</Notice>
      )}
      <BodyText>{t(isWitness ? 'cluster.token.typeWitness' : 'cluster.token.type')}</BodyText>
      <pre className="sg-surface sg-source">{command}</pre>
      <Group justify="flex-end">
        <CopyTextButton text={command} />
        {children}
      </Group>
    </Stack>
  );
}
