/** Replaces a server's certificate by upload, through ACME or from the gateway's own CA. */
import { Checkbox, FileInput, PasswordInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { fileAsBase64 } from '../../../components/files.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { toast } from '../../../components/toast.tsx';
import { useForm } from '../../../components/use-form.ts';

export type ServerRow = Awaited<ReturnType<typeof api.serverCertificates.list.query>>['rows'][number];
export type CertificateMethod = 'upload' | 'acme' | 'own' | 'stop';

interface DialogProps {
  readonly row: ServerRow;
  readonly method: CertificateMethod;
  readonly hostname: string;
  onClose(): void;
  onDone(): void;
}

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

/** The dialog props that all four methods share. */
function useDialogProps({ row, method, onClose, onDone }: DialogProps) {
  const { t } = useTranslation();
  return {
    title: `${t(`servers.name.${row.server}`)}: ${t(`servers.${method}.action`)}`,
    explanation: t(`servers.${method}.text`),
    action: t(`servers.${method}.confirm`),
    onClose,
    onDone() {
      if (method === 'upload' || method === 'own') toast(t('servers.inUse'));
      onDone();
    },
  };
}

export function ServerCertificateDialog(props: DialogProps) {
  const dialogProps = useDialogProps(props);
  if (props.method === 'upload') return <UploadDialog {...props} />;
  if (props.method === 'acme') return <AcmeDialog {...props} />;
  const { server } = props.row;
  const confirm = (reason: string): Promise<unknown> =>
    props.method === 'own'
      ? api.serverCertificates.useOwnAuthority.mutate({ server, reason })
      : api.serverCertificates.stopOrdering.mutate({ server, reason });
  return <ReasonDialog {...dialogProps} onConfirm={confirm} />;
}

function UploadDialog(props: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({ chosen: [] as File[], password: '', otherName: false });
  const { chosen, password, otherName } = form.values;
  const upload = async (reason: string): Promise<void> => {
    const files = await Promise.all(chosen.map(async (file) => ({ base64: await fileAsBase64(file) })));
    await api.serverCertificates.upload.mutate({
      server: props.row.server,
      files,
      password,
      otherName,
      reason,
    });
  };
  return (
    <ReasonDialog {...useDialogProps(props)} blocked={chosen.length === 0} onConfirm={upload}>
      <FileInput
        data-autofocus
        multiple
        label={t('servers.upload.files')}
        placeholder={t('timeStamps.choose')}
        {...form.field('chosen')}
      />
      <PasswordInput label={t('servers.upload.password')} {...form.field('password')} autoComplete="off" />
      <Checkbox label={t('servers.upload.otherName')} {...form.checkbox('otherName')} />
    </ReasonDialog>
  );
}

function AcmeDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { server, acme, certificate } = props.row;
  const form = useForm({
    names: (acme?.names ?? certificate?.names ?? [props.hostname]).join(', '),
    directory: acme?.directory ?? LETS_ENCRYPT,
    contact: acme?.contact ?? '',
    port: String(acme?.challengePort ?? 80),
    account: '',
    key: '',
    trusted: null as File | null,
    agrees: false,
  });
  const { names, directory, contact, port, account, key, trusted, agrees } = form.values;
  const field = (name: 'names' | 'directory' | 'contact' | 'port' | 'account' | 'key') => ({
    label: t(`servers.acme.${name}`),
    ...form.field(name),
  });
  const order = async (reason: string): Promise<void> =>
    api.serverCertificates.order.mutate({
      server,
      directory: directory.trim(),
      names: names.split(/[\s,]+/).filter(Boolean),
      contact: contact.trim() || null,
      challengePort: Number(port),
      trusted: trusted && { base64: await fileAsBase64(trusted) },
      account: account.trim() === '' ? null : { id: account, key },
      agreesToTerms: true,
      reason,
    });
  return (
    <ReasonDialog {...useDialogProps(props)} blocked={!agrees} onConfirm={order}>
      <TextInput {...field('names')} data-autofocus required />
      <TextInput {...field('directory')} type="url" required />
      <TextInput {...field('contact')} type="email" />
      <TextInput {...field('port')} description={t('servers.acme.portHelp')} inputMode="numeric" required />
      {directory !== LETS_ENCRYPT && (
        <>
          <FileInput
            label={t('servers.acme.trusted')}
            placeholder={t('timeStamps.choose')}
            {...form.field('trusted')}
          />
          <TextInput {...field('account')} autoComplete="off" />
          {account !== '' && <PasswordInput {...field('key')} autoComplete="off" required />}
        </>
      )}
      <Checkbox label={t('servers.acme.terms')} {...form.checkbox('agrees')} />
    </ReasonDialog>
  );
}
