/** Adds a device, or edits its allowed senders, source addresses and rate limit. */
import { Checkbox, NumberInput, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DeviceRow } from '../../../api/types.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { splitList, useForm } from '../../../components/use-form.ts';

interface DialogProps {
  /** Null for a new device. */
  readonly device: DeviceRow | null;
  onClose(): void;
}

const dayText = (atMs: number | null): string =>
  atMs === null ? '' : new Date(atMs).toISOString().slice(0, 10);

export function DeviceDialog({ device, onClose }: DialogProps) {
  const { t } = useTranslation();
  const before = device?.settings;
  const form = useForm({
    name: device?.name ?? '',
    senders: before?.senders.join(', ') ?? '',
    peers: before?.peers.join(', ') ?? '',
    byAddress: before?.byAddress ?? false,
    perHour: (before?.mailsPerHour ?? '') as number | string,
    until: dayText(before?.endsAtMs ?? null),
    note: before?.note ?? '',
  });
  const { name, senders, peers, byAddress, perHour, until, note } = form.values;
  const save = async (reason: string): Promise<void> => {
    const settings = {
      senders: splitList(senders),
      peers: splitList(peers),
      byAddress,
      mailsPerHour: perHour === '' ? null : Number(perHour),
      endsAtMs: until === '' ? null : Date.parse(`${until}T00:00Z`),
      note: note.trim(),
    };
    const change = { name: name.trim().toLowerCase(), settings, reason };
    await (device ? api.devices.change.mutate(change) : api.devices.add.mutate(change));
  };
  return (
    <ReasonDialog
      title={t(device ? 'devices.editTitle' : 'devices.add')}
      explanation={t('devices.dialogText')}
      action={t('devices.save')}
      needed={device !== null}
      blocked={name.trim() === '' || senders.trim() === '' || (byAddress && peers.trim() === '')}
      onClose={onClose}
      onConfirm={save}
      invalidates={[['devices']]}
    >
      <TextInput
        data-autofocus
        label={t('devices.field.name')}
        description={t('devices.help.name')}
        placeholder="scanner-3"
        {...form.field('name')}
        readOnly={device !== null}
        required
      />
      <TextInput
        label={t('devices.field.senders')}
        description={t('devices.help.senders')}
        placeholder="scanner@example.org"
        {...form.field('senders')}
        required
      />
      <TextInput
        label={t('devices.field.peers')}
        description={t('devices.help.peers')}
        placeholder="10.1.0.0/16"
        {...form.field('peers')}
      />
      <Checkbox
        label={t('devices.field.byAddress')}
        description={t('devices.help.byAddress')}
        {...form.checkbox('byAddress')}
      />
      <NumberInput
        label={t('devices.field.perHour')}
        description={t('devices.help.perHour')}
        min={1}
        {...form.field('perHour')}
      />
      <TextInput type="date" label={t('devices.field.until')} {...form.field('until')} />
      <TextInput label={t('devices.field.note')} {...form.field('note')} maxLength={500} />
    </ReasonDialog>
  );
}
