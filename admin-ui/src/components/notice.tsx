/** An inline notice. Screen readers announce errors immediately. */

import { Text } from '@mantine/core';
import { IconAlertTriangle, IconCircleCheck, IconInfoCircle } from '@tabler/icons-react';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { isApiError } from '#ui/api/client.ts';
import { errorText } from '#ui/api/error-text.ts';
import type { Tone } from './text.tsx';

const ICONS = {
  good: IconCircleCheck,
  warn: IconAlertTriangle,
  bad: IconAlertTriangle,
  calm: IconInfoCircle,
  none: IconInfoCircle,
};

interface NoticeProps {
  readonly tone: Tone;
  readonly title?: string;
  /** Runs the title into the text, for a list of notices. */
  readonly compact?: boolean;
  readonly children?: ReactNode;
}

export function Notice({ tone, title, compact, children }: NoticeProps) {
  const Icon = ICONS[tone];
  return (
    <div
      className="sg-notice"
      data-tone={tone}
      data-compact={compact}
      role={tone === 'bad' ? 'alert' : 'status'}
    >
      <Icon size={20} aria-hidden />
      <div>
        {title !== undefined && <Text fw={600}>{title}</Text>}
        {children !== undefined && (
          <Text size="sm" component="div" className="sg-long">
            {children}
          </Text>
        )}
      </div>
    </div>
  );
}

/** Renders nothing if there is no error. */
export function ErrorNotice({ error }: { error: unknown }) {
  const { t } = useTranslation();
  if (error === null || error === undefined) return null;
  if (isApiError(error) && error.data?.refusal === 'only-now')
    return <Notice tone="calm">{errorText(error, t)}</Notice>;
  if (isApiError(error) && error.data?.refusal === 'needs-consent')
    return (
      <Notice tone="warn" title={t('approvals.stillWaiting')}>
        {t('approvals.thenAgain')}
      </Notice>
    );
  return (
    <Notice tone="bad" title={t('error.title')}>
      {errorText(error, t)}
    </Notice>
  );
}
