/** The dialogs that change a device's credentials, and that enable, disable or remove it. */

import { Button, Group, NumberInput, Stack, Textarea, TextInput } from '@mantine/core';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DeviceRow } from '#ui/api/types.ts';
import { Dialog } from '#ui/components/dialog.tsx';
import { fileAsBase64, saveFile } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { type Form, useForm } from '#ui/components/use-form.ts';

const FINGERPRINT_DIGITS_SHOWN = 16;

export const describeCertificate = (certificate: DeviceRow['certificates'][number], t: TFunction): string =>
  certificate.by === 'name'
    ? t('devices.proof.name', { name: certificate.name })
    : t('devices.proof.certificate', { id: certificate.sha256.slice(0, FINGERPRINT_DIGITS_SHOWN) });

export type DeviceAction =
  'password' | 'certificate' | 'trust' | 'distrust' | 'disable' | 'enable' | 'remove';

interface DeviceActionDialogProps {
  readonly action: DeviceAction;
  readonly device: DeviceRow;
  onClose(): void;
}

async function downloadNewCertificate(name: string, reason: string): Promise<void> {
  const created = await api.devices.issueCertificate.mutate({ name, reason });
  const base64 = await fileAsBase64(new Blob([created.key + created.certificate]));
  saveFile({ fileName: `${name}.pem`, mediaType: 'application/x-pem-file', base64 });
}

/** With a host name, `certificate` is that of the CA, and optional. Without one, it is the device's own. */
async function trust(
  name: string,
  { certificate, host }: { certificate: string; host: string },
  reason: string,
): Promise<void> {
  if (host === '') await api.devices.trustCertificate.mutate({ name, certificate, reason });
  else await api.devices.trustName.mutate({ name, host, authority: certificate.trim() || null, reason });
}

/** `credential` is `password`, or the index of one of the device's certificates. */
async function distrust(
  { name, certificates }: DeviceRow,
  credential: string,
  reason: string,
): Promise<void> {
  if (credential === 'password') {
    await api.devices.dropPasswords.mutate({ name, reason });
    return;
  }
  const certificate = certificates[Number(credential)];
  if (certificate) await api.devices.distrust.mutate({ name, certificate, reason });
}

const credentialOptions = ({ passwords, certificates }: DeviceRow, t: TFunction) => [
  ...(passwords.length > 0 ? [{ value: 'password', label: t('devices.proof.password') }] : []),
  ...certificates.map((trusted, index) => ({ value: String(index), label: describeCertificate(trusted, t) })),
];

interface ActionValues {
  readonly oldForHours: number | string;
  readonly certificate: string;
  readonly host: string;
  readonly credential: string;
}

export function DeviceActionDialog({ action, device, onClose }: DeviceActionDialogProps) {
  const { t } = useTranslation();
  const { name } = device;
  const [password, setPassword] = useState<string | null>(null);
  const credentials = credentialOptions(device, t);
  const form = useForm<ActionValues>({
    oldForHours: 0,
    certificate: '',
    host: '',
    credential: credentials[0]?.value ?? '',
  });
  const { oldForHours, certificate, host, credential } = form.values;
  const run = async (reason: string): Promise<void> => {
    switch (action) {
      case 'password': {
        const created = await api.devices.newPassword.mutate({
          name,
          oldForHours: Number(oldForHours),
          reason,
        });
        return setPassword(created.password);
      }
      case 'certificate':
        return downloadNewCertificate(name, reason);
      case 'trust':
        return trust(name, { certificate, host: host.trim() }, reason);
      case 'distrust':
        return distrust(device, credential, reason);
      case 'remove':
        await api.devices.remove.mutate({ name, reason });
        return;
      case 'enable':
      case 'disable':
        await api.devices.switch.mutate({ name, on: action === 'enable', reason });
    }
  };
  if (password !== null) return <NewPasswordDialog name={name} password={password} onClose={onClose} />;
  return (
    <ReasonDialog
      {...dialogTexts(t, `devices.act.${action}`, { name })}
      dangerous={['distrust', 'disable', 'remove'].includes(action)}
      needsReason={['distrust', 'disable', 'enable', 'remove'].includes(action)}
      blocked={action === 'trust' && certificate.trim() === '' && host.trim() === ''}
      staysOpen={action === 'password'}
      onClose={onClose}
      onConfirm={run}
      invalidates={[trpc.devices]}
    >
      {action === 'password' && device.passwords.length > 0 && (
        <NumberInput
          label={t('devices.field.oldFor')}
          description={t('devices.help.oldFor')}
          {...INPUTS.devices.newPassword.oldForHours}
          {...form.field('oldForHours')}
        />
      )}
      {action === 'distrust' && (
        <SelectField label={t('devices.field.proof')} data={credentials} {...form.field('credential')} />
      )}
      {action === 'trust' && <TrustFields form={form} />}
    </ReasonDialog>
  );
}

function TrustFields({ form }: { form: Form<ActionValues> }) {
  const { t } = useTranslation();
  return (
    <>
      <Textarea
        label={t('devices.field.certificate')}
        description={t('devices.help.certificate')}
        {...form.field('certificate')}
        minRows={3}
        maxRows={8}
        autosize
      />
      <TextInput
        label={t('devices.field.host')}
        description={t('devices.help.host')}
        placeholder="mail.branch.example.org"
        {...form.field('host')}
      />
    </>
  );
}

function NewPasswordDialog({ name, password, onClose }: { name: string; password: string; onClose(): void }) {
  const { t } = useTranslation();
  return (
    <Dialog opened onClose={onClose} title={t('devices.passwordTitle', { name })}>
      <Stack>
        <BodyText>{t('devices.passwordText', { name })}</BodyText>
        <RevealedSecret secret={password} />
        <Group justify="flex-end">
          <Button onClick={onClose}>{t('close')}</Button>
        </Group>
      </Stack>
    </Dialog>
  );
}
