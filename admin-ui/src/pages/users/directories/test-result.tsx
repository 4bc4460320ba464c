/** The result of a directory test: the outcome for each server, and some sample users. */

import { Stack } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { DirectorySettings, DirectoryTest } from '#ui/api/types.ts';
import { Notice } from '#ui/components/notice.tsx';
import { LongText } from '#ui/components/text.tsx';
import { SkippedReferrals } from './import-preview.tsx';

const EXAMPLES_SHOWN = 5;

/** The default advice for these findings applies only to LDAP. */
const isCloudFinding = (finding: string): finding is 'sign-in' | 'nobody' | 'no-connection' =>
  ['sign-in', 'nobody', 'no-connection'].includes(finding);

interface TestResultProps {
  readonly test: DirectoryTest;
  readonly settings: DirectorySettings;
}

export function TestResult({ test, settings: { user, cloud } }: TestResultProps) {
  const { t } = useTranslation();
  const users = test.people.slice(0, EXAMPLES_SHOWN);
  return (
    <Stack gap="xs">
      {test.servers.map(({ server, finding, detail }) => {
        const outcome = finding === 'sign-in' && !user && !cloud ? 'needs-user' : finding;
        const failureTone = outcome === 'needs-user' ? 'calm' : 'bad';
        const tone = finding === 'well' ? 'good' : failureTone;
        return (
          <Notice key={server} tone={tone} title={server}>
            {cloud && isCloudFinding(outcome)
              ? t(`directories.cloud.finding.${outcome}`)
              : t(`directories.finding.${outcome}`)}
            {detail !== '' && outcome !== 'needs-user' && <div>{detail}</div>}
          </Notice>
        );
      })}
      <SkippedReferrals hosts={test.notAsked} />
      {users.length > 0 && (
        <LongText>
          {t('directories.examples')} {users.map(({ address }) => address).join(', ')}
        </LongText>
      )}
    </Stack>
  );
}
