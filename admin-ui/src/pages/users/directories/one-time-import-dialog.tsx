/** Queries a directory server once, without storing the password, to import a list or to publish certificates. */
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { BindStep, ServerStep, type StepProps, UsersStep } from './directory-steps.tsx';
import { ImportDialog } from './import-dialog.tsx';
import { SampleList } from './import-preview.tsx';
import { createDirectorySettings, isLdapUrl } from './new-directory.ts';
import { PublishedCertificates } from './sync-dialog.tsx';

const PURPOSES = ['people', 'groups', 'certificates', 'outlook'] as const;
type Purpose = (typeof PURPOSES)[number];
type Preview = Awaited<ReturnType<typeof api.directory.certificates.mutate>>;
type PendingWrite = { request: Parameters<typeof api.directory.certificates.mutate>[0]; preview: Preview };

export function OneTimeImportDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const form = useForm(createDirectorySettings([]));
  const draft = form.values;
  const [result, setResult] = useState<Awaited<ReturnType<typeof lookUp>>>();
  const [purpose, setPurpose] = useState<Purpose>('people');
  const { servers, startTls, authority, user, base, columns, follow } = draft;
  async function lookUp() {
    const filter = purpose === 'groups' ? draft.groupsFilter : draft.peopleFilter;
    const connection = { server: servers[0] ?? '', startTls, authority, user, base, filter };
    if (purpose === 'people' || purpose === 'groups') {
      const request = { ...connection, what: purpose, columns: [...columns], follow: [...follow] };
      return { read: { ...(await api.directory.read.mutate(request)), columns: request.columns } };
    }
    const request = { ...connection, alsoSmime: purpose === 'outlook' };
    return { write: { request, preview: await api.directory.certificates.mutate(request) } };
  }
  if (result?.read) return <ImportDialog directoryData={result.read} onClose={onClose} />;
  if (result?.write) return <WriteDialog {...result.write} onClose={onClose} />;
  const stepProps: StepProps = { form, isNew: true, oneTimePurpose: purpose };
  return (
    <FormDialog
      title={t('once.title')}
      explanation={t('once.text')}
      action={t('once.look')}
      blocked={!isLdapUrl(servers[0] ?? '')}
      staysOpen
      onClose={onClose}
      onSubmit={() => lookUp().then(setResult)}
    >
      <RadioGroupField<Purpose>
        label={t('list.what')}
        value={purpose}
        choices={
          Object.fromEntries(PURPOSES.map((name) => [name, t(`once.${name}`)])) as Record<Purpose, string>
        }
        onChange={setPurpose}
      />
      <ServerStep {...stepProps} />
      <BindStep {...stepProps} />
      <UsersStep {...stepProps} />
    </FormDialog>
  );
}

function WriteDialog({ request, preview, onClose }: PendingWrite & { onClose(): void }) {
  const { t } = useTranslation();
  const [refused, setRefused] = useState<Preview['refused'] | null>(null);
  const write = async (reason: string): Promise<void> => {
    setRefused(null);
    const result = await api.directory.writeCertificates.mutate({ ...request, reason });
    if (result.refused.count === 0) return toast(t('once.written'));
    setRefused(result.refused);
    throw new TextError('once.refusedText');
  };
  return (
    <ReasonDialog
      needsReason={false}
      title={t('once.write')}
      explanation={t('directories.published.help')}
      onClose={onClose}
      onConfirm={write}
    >
      {refused ? (
        <SampleList title={t('once.refused')} {...refused} />
      ) : (
        <PublishedCertificates published={preview} />
      )}
    </ReasonDialog>
  );
}
