/**
 * Previews what a directory sync would change, and applies it. A seat is a user who signs or decrypts with the gateway. A halt is a
 * change large enough to need confirmation.
 */
import { Checkbox, Stack, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CERTIFICATE_QUERIES, USER_QUERIES } from '#ui/api/queries.ts';
import { previewKey, trpc } from '#ui/api/query-client.ts';
import type { ClientCertificatesPreview, HaltReason, PublishedPreview, SeatsPreview } from '#ui/api/types.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, RowTitle } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { describeHalt } from './directory-row.tsx';
import { ImportPreviewView, SampleList, SkippedReferrals } from './import-preview.tsx';

export function SyncDialog({ name, onClose }: { name: string; onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm({ confirmed: false });
  const preview = useQuery({
    queryKey: previewKey(trpc.directories.preview, name),
    queryFn: () => api.directories.preview.mutate({ name }),
    retry: false,
    gcTime: 0, // The directory may change in the meantime.
    refetchOnWindowFocus: false,
  });
  const halts = preview.data?.halts ?? [];
  const sync = async (reason: string): Promise<void> => {
    // The sync reads the directory again, so mass removals that the preview did not show must not count as confirmed.
    const isConfirmed = preview.data?.isStarted === false || halts.length > 0;
    await api.directories.sync.mutate({ name, confirmed: isConfirmed, reason });
  };
  return (
    <ReasonDialog
      needsReason={false}
      title={t('directories.difference', { name })}
      explanation={t('directories.differenceText')}
      action={t('directories.take')}
      blocked={!preview.data || preview.isFetching || (halts.length > 0 && !form.values.confirmed)}
      onClose={onClose}
      onConfirm={sync}
      success={t('directories.done', { name })}
      invalidates={[trpc.directories, trpc.directory, ...USER_QUERIES, ...CERTIFICATE_QUERIES]}
    >
      <QueryResult query={preview}>
        {(changes) => (
          <Stack gap="sm">
            {halts.length > 0 && <HaltNotice halts={halts} />}
            <Changes changes={changes} />
            {halts.length > 0 && <Checkbox label={t('directory.confirm')} {...form.checkbox('confirmed')} />}
          </Stack>
        )}
      </QueryResult>
    </ReasonDialog>
  );
}

function Changes({ changes }: { changes: Awaited<ReturnType<typeof api.directories.preview.mutate>> }) {
  const { t } = useTranslation();
  const { people: users, groups, seats, certificates, published, warnings } = changes;
  return (
    <>
      {warnings.map(({ kind, names: { first, count } }) => (
        <Notice key={kind} tone="warn" title={t(`directories.warning.${kind}`)}>
          {first.join(', ')}
          {count > first.length && <div>{t('directory.more', { count: count - first.length })}</div>}
        </Notice>
      ))}
      <SkippedReferrals hosts={changes.notAsked} />
      <Text fw={600}>{t('directories.people', { count: users.size })}</Text>
      <ImportPreviewView preview={users} />
      {groups && (
        <>
          <Text fw={600}>{t('directories.groups')}</Text>
          <ImportPreviewView preview={groups} />
        </>
      )}
      {seats && <Seats seats={seats} />}
      {certificates && <Certificates certificates={certificates} />}
      {published && <PublishedCertificates published={published} />}
    </>
  );
}

function HaltNotice({ halts }: { halts: readonly HaltReason[] }) {
  const { t } = useTranslation();
  const areAllNamesakes = halts.every(({ what: kind }) => kind === 'namesake');
  return (
    <Notice
      tone="warn"
      title={t(areAllNamesakes ? 'directories.checkNamesakes' : 'directories.muchVanishes')}
    >
      {halts.map((reason) => (
        <div key={`${reason.what} ${reason.name}`}>{describeHalt(reason, t)}</div>
      ))}
      {halts.some(({ what: kind }) => kind === 'rule') && <RowTitle>{t('directories.ruleFirst')}</RowTitle>}
    </Notice>
  );
}

function Seats({ seats }: { seats: SeatsPreview }) {
  const { t } = useTranslation();
  const { size, retired, renamed, operators, strangers: outsideDomains, emptyGroups } = seats;
  return (
    <>
      <Text fw={600}>{t('directories.seats', { count: size })}</Text>
      <SampleList title={t('directories.given')} {...seats.given} />
      <SampleList title={t('directories.retired')} {...retired} />
      <SampleList
        title={t('directories.renamed')}
        first={renamed.first.map(({ from, to }) => `${from} → ${to}`)}
        count={renamed.count}
      />
      <SampleList title={t('directories.operators')} {...operators} />
      <SampleList title={t('directories.emptyGroups')} first={emptyGroups} count={emptyGroups.length} />
      {outsideDomains > 0 && <BodyText>{t('directories.strangers', { count: outsideDomains })}</BodyText>}
    </>
  );
}

function Certificates({ certificates }: { certificates: ClientCertificatesPreview }) {
  const { t } = useTranslation();
  const { size, taken: imported, gone: removed, passedOver: skipped } = certificates;
  return (
    <>
      <Text fw={600}>{t('directories.certificates.size', { count: size })}</Text>
      <SampleList title={t('directories.certificates.taken')} {...imported} />
      <SampleList title={t('directories.certificates.gone')} {...removed} />
      <SampleList
        title={t('directories.certificates.passedOver')}
        first={skipped.first.map(
          ({ address, why: reason }) => `${address}: ${t(`directories.certificates.why.${reason}`)}`,
        )}
        count={skipped.count}
      />
    </>
  );
}

export function PublishedCertificates({ published }: { published: PublishedPreview }) {
  const { t } = useTranslation();
  return (
    <>
      <Text fw={600}>{t('directories.published.count', { count: published.added.count })}</Text>
      {(['added', 'removed', 'absent', 'hidden'] as const).map((kind) => (
        <SampleList key={kind} title={t(`directories.published.${kind}`)} {...published[kind]} />
      ))}
    </>
  );
}
