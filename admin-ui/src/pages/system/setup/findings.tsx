/** The findings of a test, each with its cause and remedy. */
import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { Notice } from '#ui/components/notice.tsx';
import type { Finding } from './use-setup.ts';

export function Findings({ findings = [] }: { findings: readonly Finding[] | undefined }) {
  const { t } = useTranslation();
  if (findings.length === 0) return null;
  return (
    <Stack gap="xs">
      {findings.map(({ code, tone, name, detail, text }) => (
        <Notice key={text} tone={tone}>
          {t(`setup.finding.${code}`, { name, detail })}
        </Notice>
      ))}
    </Stack>
  );
}
