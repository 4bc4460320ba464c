/** The mail add-in: what it still needs, its download URLs, and the switch for its preview. */

import { Anchor, DataList } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { linkOptions } from '@tanstack/react-router';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { DataListEntry } from '#ui/components/text.tsx';
import { SettingSwitches } from '../settings/setting-switches.tsx';

const DOWNLOADS = ['page', 'outlook', 'thunderbird'] as const;

/** The pages on which problems are fixed, and the procedure that each page needs. */
const PAGES = {
  portal: {
    link: linkOptions({ to: '/system/settings', search: { open: 'portal' } }),
    requires: 'settings.state',
  },
  url: { link: linkOptions({ to: '/pdf', search: { tab: 'policy' } }), requires: 'pdf.policy' },
  certificate: { link: linkOptions({ to: '/system/certificates' }), requires: 'serverCertificates.list' },
  rules: { link: linkOptions({ to: '/rules' }), requires: 'policy.state' },
} as const;

const REMEDIES = {
  off: 'portal',
  loopback: 'portal',
  noUrl: 'url',
  loopbackUrl: 'url',
  webmailUrl: 'url',
  otherPort: 'url',
  noCertificate: 'certificate',
  mismatch: 'certificate',
  untrusted: 'certificate',
  noRule: 'rules',
  logFormat: null,
} as const;

export function AddInPage() {
  const { t } = useTranslation();
  const can = useCan();
  const { data, error } = useQuery(trpc.addIn.status.queryOptions());
  const isPreviewOn = useQuery(trpc.addIn.previewSettings.queryOptions()).data?.enabled;
  useEffect(() => {
    // Turning the preview on may raise the log format, which the add-in waits for.
    if (isPreviewOn) void invalidate(trpc.addIn.status);
  }, [isPreviewOn]);
  const downloads = data?.downloads;
  return (
    <>
      <PageHeader title={t('addIn.title')} lead={t('addIn.lead')} />
      <ErrorNotice error={error} />
      {data?.problems.map((problem) => {
        const remedy = REMEDIES[problem];
        return (
          <Notice key={problem} tone={isPreviewOn || downloads ? 'warn' : 'calm'}>
            {t(`addIn.problem.${problem}`, data.suggestion)}{' '}
            {remedy && can(PAGES[remedy].requires) && (
              <TextLink {...PAGES[remedy].link} underline="always" inherit>
                {t(`addIn.remedy.${remedy}`)}
              </TextLink>
            )}
          </Notice>
        );
      })}
      {downloads && <Notice tone="warn">{t('addIn.limits')}</Notice>}
      <Card>
        {downloads && (
          <DataList labelWidth={200}>
            {DOWNLOADS.map((name) => (
              <DataListEntry key={name} label={t(`addIn.${name}`)}>
                <Anchor href={downloads[name]} target="_blank" rel="noreferrer" inherit>
                  {downloads[name]}
                </Anchor>
              </DataListEntry>
            ))}
          </DataList>
        )}
        <SettingSwitches page="add-in" />
      </Card>
    </>
  );
}
