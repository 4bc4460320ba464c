/** The result of a directory test: the outcome for each server, and some sample users. */
import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectoryTest } from '../../../api/types.ts';
import { Notice } from '../../../components/notice.tsx';
import { LongText } from '../../../components/text.tsx';

const EXAMPLES = 5;

/** Referral hosts that were not queried. */
export function SkippedReferrals({ hosts }: { hosts: readonly string[] }) {
  const { t } = useTranslation();
  if (hosts.length === 0) return null;
  return <Notice tone="calm">{t('directories.notAsked', { hosts: hosts.join(', ') })}</Notice>;
}

export function TestResult({ test, hasUser }: { test: DirectoryTest; hasUser: boolean }) {
  const { t } = useTranslation();
  const people = test.people.slice(0, EXAMPLES);
  return (
    <Stack gap="xs">
      {test.servers.map(({ server, finding, detail }) => {
        const outcome = finding === 'sign-in' && !hasUser ? 'needs-user' : finding;
        const tone = finding === 'well' ? 'good' : outcome === 'needs-user' ? 'calm' : 'bad';
        return (
          <Notice key={server} tone={tone} title={server}>
            {t(`directories.finding.${outcome}`)}
            {detail !== '' && outcome !== 'needs-user' && <div>{detail}</div>}
          </Notice>
        );
      })}
      <SkippedReferrals hosts={test.notAsked} />
      {people.length > 0 && (
        <LongText>
          {t('directories.examples')} {people.map(({ address }) => address).join(', ')}
        </LongText>
      )}
    </Stack>
  );
}
