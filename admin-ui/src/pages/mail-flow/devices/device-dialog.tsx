/** Adds a device, or edits its allowed senders, source addresses and rate limit. */

import { Checkbox, NumberInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DeviceRow } from '#ui/api/types.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { fromWallTime, toWallDate } from '#ui/components/time-zone.ts';
import { splitList, useForm } from '#ui/components/use-form.ts';

interface DeviceDialogProps {
  /** Null for a new device. */
  readonly device: DeviceRow | null;
  onClose(): void;
}

const toDateInput = (atMs: number | null): string => (atMs === null ? '' : toWallDate(atMs));

export function DeviceDialog({ device, onClose }: DeviceDialogProps) {
  const { t } = useTranslation();
  const current = device?.settings;
  const savedEndMs = current?.endsAtMs ?? null;
  const form = useForm({
    name: device?.name ?? '',
    senders: current?.senders.join(', ') ?? '',
    peers: current?.peers.join(', ') ?? '',
    byAddress: current?.byAddress ?? false,
    perHour: (current?.mailsPerHour ?? '') as number | string,
    until: toDateInput(savedEndMs),
    note: current?.note ?? '',
  });
  const { name, senders, peers, byAddress, perHour, until, note } = form.values;
  const save = async (reason: string): Promise<void> => {
    const settings = {
      senders: splitList(senders),
      peers: splitList(peers),
      byAddress,
      mailsPerHour: perHour === '' ? null : Number(perHour),
      // The field shows only the day, so an unchanged one keeps the saved time.
      endsAtMs: until === toDateInput(savedEndMs) ? savedEndMs : fromWallTime(until) || null,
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
