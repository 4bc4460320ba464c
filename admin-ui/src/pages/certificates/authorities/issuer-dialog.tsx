/** Connects another authority to a mail domain, or changes how it is asked. */
import { FileInput, PasswordInput, Select, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { IssuerRow } from '../../../api/types.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';

interface DialogProps {
  /** Null: a new one. */
  readonly row: IssuerRow | null;
  onClose(): void;
}

export function IssuerDialog({ row, onClose }: DialogProps) {
  const { t } = useTranslation();
  const [domain, setDomain] = useState(row?.domain ?? '*');
  const [protocol, setProtocol] = useState<IssuerRow['protocol']>(row?.protocol ?? 'est');
  const [contact, setContact] = useState(row?.contact ?? '');
  const [url, setUrl] = useState(row?.url ?? '');
  const [user, setUser] = useState(row?.user ?? '');
  const [password, setPassword] = useState('');
  const [file, setFile] = useState<File | null>(null);
  const [identity, setIdentity] = useState<File | null>(null);
  const domains = useQuery({ queryKey: ['domains'], queryFn: () => api.people.domains.query() });
  const isAcme = protocol === 'acme';
  return (
    <ReasonDialog
      title={t('issuers.connect')}
      explanation={t(isAcme ? 'issuers.acmeText' : 'issuers.dialogText')}
      action={t('issuers.save')}
      blocked={url.trim() === ''}
      onClose={onClose}
      onConfirm={async (reason) => {
        await api.issuers.set.mutate({
          domain,
          protocol,
          url: url.trim(),
          contact: (isAcme && contact.trim()) || null,
          ...(!isAcme && identity && { identity: await identity.text() }),
          user: user.trim() || null,
          ...(password !== '' && { password }),
          trust: file ? await file.text() : (row?.trust ?? null),
          reason,
        });
      }}
      invalidates={[['issuers']]}
    >
      <Select
        label={t('profiles.for')}
        allowDeselect={false}
        value={domain}
        disabled={row !== null}
        onChange={(value) => setDomain(value ?? '*')}
        data={[
          { value: '*', label: t('profiles.all') },
          ...(domains.data ?? []).map((one) => ({ value: one.domain, label: one.domain })),
        ]}
      />
      <Select
        label={t('issuers.field.protocol')}
        allowDeselect={false}
        value={protocol}
        onChange={(value) => setProtocol(value === 'acme' ? 'acme' : 'est')}
        data={[
          { value: 'est', label: 'EST' },
          { value: 'acme', label: 'ACME' },
        ]}
      />
      <TextInput
        type="url"
        data-autofocus
        label={t(isAcme ? 'issuers.field.directory' : 'issuers.field.url')}
        placeholder={`https://ca.example.com/${isAcme ? 'directory' : '.well-known/est'}`}
        value={url}
        onChange={(event) => setUrl(event.currentTarget.value)}
        required
      />
      <TextInput
        label={t(isAcme ? 'issuers.field.binding' : 'timeStamps.field.user')}
        value={user}
        onChange={(event) => setUser(event.currentTarget.value)}
        autoComplete="off"
      />
      {user.trim() !== '' && (
        <PasswordInput
          label={t(isAcme ? 'issuers.field.macKey' : 'timeStamps.field.password')}
          description={row?.user ? t('timeStamps.keepsPassword') : undefined}
          value={password}
          onChange={(event) => setPassword(event.currentTarget.value)}
          autoComplete="new-password"
        />
      )}
      {isAcme && (
        <TextInput
          type="email"
          label={t('issuers.field.contact')}
          value={contact}
          onChange={(event) => setContact(event.currentTarget.value)}
        />
      )}
      {!isAcme && (
        <FileInput
          label={t('issuers.field.identity')}
          description={row?.identityUntilMs ? t('issuers.keepsIdentity') : undefined}
          placeholder={t('timeStamps.choose')}
          accept=".pem"
          value={identity}
          onChange={setIdentity}
          clearable
        />
      )}
      <FileInput
        label={t('issuers.field.trust')}
        description={t(row?.trust ? 'timeStamps.keepsTrusted' : 'issuers.trustHelp')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer"
        value={file}
        onChange={setFile}
        clearable
      />
    </ReasonDialog>
  );
}
