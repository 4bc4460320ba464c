/** What a test of a directory has found: how far each server was reached, in words, and some of the people. */
import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectoryTest } from '../../../api/types.ts';
import { Notice } from '../../../components/notice.tsx';
import { LongText } from '../../../components/text.tsx';

const EXAMPLES = 5;

/** Others that a directory refers to for more people. */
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
        const word = finding === 'sign-in' && !hasUser ? 'needs-user' : finding;
        const tone = finding === 'well' ? 'good' : word === 'needs-user' ? 'calm' : 'bad';
        return (
          <Notice key={server} tone={tone} title={server}>
            {t(`directories.finding.${word}`)}
            {detail !== '' && word !== 'needs-user' && <div>{detail}</div>}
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
