/** The dialogs of the Devices page. */

import { Button, Checkbox, Group, NumberInput, Stack, Textarea, TextInput } from '@mantine/core';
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
import { fromWallTime, toWallTime } from '#ui/components/time-zone.ts';
import { splitList, useForm } from '#ui/components/use-form.ts';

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

/** The actions on a device: set a new password (shown once), issue or trust a certificate, enable, disable or remove it. */
export function DeviceActionDialog({ action, device, onClose }: DeviceActionDialogProps) {
  const { t } = useTranslation();
  const { name } = device;
  const [password, setPassword] = useState<string | null>(null);
  const credentials = [
    ...(device.passwords.length > 0 ? [{ value: 'password', label: t('devices.proof.password') }] : []),
    ...device.certificates.map((trusted, index) => ({
      value: String(index),
      label: describeCertificate(trusted, t),
    })),
  ];
  const form = useForm({
    oldForHours: 0 as number | string,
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
      {action === 'trust' && (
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
      )}
    </ReasonDialog>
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

export const describeCertificate = (certificate: DeviceRow['certificates'][number], t: TFunction): string =>
  certificate.by === 'name'
    ? t('devices.proof.name', { name: certificate.name })
    : t('devices.proof.certificate', { id: certificate.sha256.slice(0, 16) });

interface DeviceDialogProps {
  /** Null for a new device. */
  readonly device: DeviceRow | null;
  onClose(): void;
}

const toDateInput = (atMs: number | null): string => (atMs === null ? '' : toWallTime(atMs).slice(0, 10));

/** Adds a device, or edits its allowed senders, source addresses and rate limit. */
export function DeviceDialog({ device, onClose }: DeviceDialogProps) {
  const { t } = useTranslation();
  const current = device?.settings;
  const form = useForm({
    name: device?.name ?? '',
    senders: current?.senders.join(', ') ?? '',
    peers: current?.peers.join(', ') ?? '',
    byAddress: current?.byAddress ?? false,
    perHour: (current?.mailsPerHour ?? '') as number | string,
    until: toDateInput(current?.endsAtMs ?? null),
    note: current?.note ?? '',
  });
  const { name, senders, peers, byAddress, perHour, until, note } = form.values;
  const save = async (reason: string): Promise<void> => {
    const settings = {
      senders: splitList(senders),
      peers: splitList(peers),
      byAddress,
      mailsPerHour: perHour === '' ? null : Number(perHour),
      endsAtMs:
        until === toDateInput(current?.endsAtMs ?? null)
          ? (current?.endsAtMs ?? null)
          : fromWallTime(until) || null,
      note: note.trim(),
    };
    const change = { name: name.trim().toLowerCase(), settings, reason };
    await (device ? api.devices.change.mutate(change) : api.devices.add.mutate(change));
  };
  const fieldProps = (field: string) => ({
    label: t(`devices.field.${field}`),
    description: t(`devices.help.${field}`),
  });
  return (
    <ReasonDialog
      title={t(device ? 'devices.editTitle' : 'devices.add')}
      explanation={t('devices.dialogText')}
      action={t('devices.save')}
      needsReason={device !== null}
      blocked={name.trim() === '' || senders.trim() === '' || (byAddress && peers.trim() === '')}
      onClose={onClose}
      onConfirm={save}
      invalidates={[trpc.devices]}
    >
      <TextInput
        data-autofocus
        {...fieldProps('name')}
        placeholder="scanner-3"
        {...form.field('name')}
        readOnly={device !== null}
        required
      />
      <TextInput
        {...fieldProps('senders')}
        placeholder="scanner@example.org"
        {...form.field('senders')}
        required
      />
      <TextInput {...fieldProps('peers')} placeholder="10.1.0.0/16" {...form.field('peers')} />
      <Checkbox {...fieldProps('byAddress')} {...form.checkbox('byAddress')} />
      <NumberInput
        {...fieldProps('perHour')}
        {...INPUTS.devices.add.settings.mailsPerHour}
        {...form.field('perHour')}
      />
      <TextInput type="date" label={t('devices.field.until')} {...form.field('until')} />
      <TextInput
        label={t('devices.field.note')}
        {...form.field('note')}
        {...INPUTS.devices.add.settings.note}
      />
    </ReasonDialog>
  );
}
