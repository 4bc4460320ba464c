/** The ways in which a server gets another certificate: from files, by ACME, or of the own authority. */
import { Checkbox, FileInput, PasswordInput, TextInput } from '@mantine/core';
import { type ChangeEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { fileAsBase64 } from '../../../components/save-file.ts';
import { toast } from '../../../components/toast.tsx';

export type ServerRow = Awaited<ReturnType<typeof api.serverCertificates.list.query>>['rows'][number];
export type Way = 'upload' | 'acme' | 'own' | 'stop';

interface DialogProps {
  readonly row: ServerRow;
  readonly way: Way;
  readonly hostname: string;
  onClose(): void;
  onDone(): void;
}

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

/** What all four say and do alike. */
function useFrame({ row, way, onClose, onDone }: DialogProps) {
  const { t } = useTranslation();
  return {
    opened: true,
    title: `${t(`servers.name.${row.server}`)}: ${t(`servers.${way}.action`)}`,
    explanation: t(`servers.${way}.text`),
    action: t(`servers.${way}.confirm`),
    onClose,
    onDone() {
      if (way === 'upload' || way === 'own') toast(t('servers.inUse'));
      onDone();
    },
  };
}

export function ServerCertificateDialog(props: DialogProps) {
  const frame = useFrame(props);
  if (props.way === 'upload') return <UploadDialog {...props} />;
  if (props.way === 'acme') return <AcmeDialog {...props} />;
  const { server } = props.row;
  const confirm = (reason: string): Promise<unknown> =>
    props.way === 'own'
      ? api.serverCertificates.useOwnAuthority.mutate({ server, reason })
      : api.serverCertificates.stopOrdering.mutate({ server, reason });
  return <ReasonDialog {...frame} onConfirm={confirm} />;
}

function UploadDialog(props: DialogProps) {
  const { t } = useTranslation();
  const [chosen, setChosen] = useState<File[]>([]);
  const [password, setPassword] = useState('');
  const [otherName, setOtherName] = useState(false);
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
    <ReasonDialog {...useFrame(props)} blocked={chosen.length === 0} onConfirm={upload}>
      <FileInput
        data-autofocus
        multiple
        label={t('servers.upload.files')}
        placeholder={t('timeStamps.choose')}
        value={chosen}
        onChange={setChosen}
      />
      <PasswordInput
        label={t('servers.upload.password')}
        value={password}
        onChange={(event) => setPassword(event.currentTarget.value)}
        autoComplete="off"
      />
      <Checkbox
        label={t('servers.upload.otherName')}
        checked={otherName}
        onChange={(event) => setOtherName(event.currentTarget.checked)}
      />
    </ReasonDialog>
  );
}

function AcmeDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { server, acme, certificate } = props.row;
  const [form, setForm] = useState({
    names: (acme?.names ?? certificate?.names ?? [props.hostname]).join(', '),
    directory: acme?.directory ?? LETS_ENCRYPT,
    contact: acme?.contact ?? '',
    port: String(acme?.challengePort ?? 80),
    account: '',
    key: '',
  });
  const [trusted, setTrusted] = useState<File | null>(null);
  const [agrees, setAgrees] = useState(false);
  const field = (name: keyof typeof form) => ({
    label: t(`servers.acme.${name}`),
    value: form[name],
    onChange: (event: ChangeEvent<HTMLInputElement>) =>
      setForm({ ...form, [name]: event.currentTarget.value }),
  });
  const order = async (reason: string): Promise<void> =>
    api.serverCertificates.order.mutate({
      server,
      directory: form.directory.trim(),
      names: form.names.split(/[\s,]+/).filter(Boolean),
      contact: form.contact.trim() || null,
      challengePort: Number(form.port),
      trusted: trusted && { base64: await fileAsBase64(trusted) },
      account: form.account.trim() === '' ? null : { id: form.account, key: form.key },
      agreesToTerms: true,
      reason,
    });
  return (
    <ReasonDialog {...useFrame(props)} blocked={!agrees} onConfirm={order}>
      <TextInput {...field('names')} data-autofocus required />
      <TextInput {...field('directory')} type="url" required />
      <TextInput {...field('contact')} type="email" />
      <TextInput {...field('port')} description={t('servers.acme.portHelp')} inputMode="numeric" required />
      {form.directory !== LETS_ENCRYPT && (
        <>
          <FileInput
            label={t('servers.acme.trusted')}
            placeholder={t('timeStamps.choose')}
            value={trusted}
            onChange={setTrusted}
          />
          <TextInput {...field('account')} autoComplete="off" />
          {form.account !== '' && <PasswordInput {...field('key')} autoComplete="off" required />}
        </>
      )}
      <Checkbox
        label={t('servers.acme.terms')}
        checked={agrees}
        onChange={(event) => setAgrees(event.currentTarget.checked)}
      />
    </ReasonDialog>
  );
}
