/** A certificate that proves a device, in words. */
import type { TFunction } from 'i18next';
import type { DeviceRow } from '../../../api/types.ts';

export const describeCertificate = (one: DeviceRow['certificates'][number], t: TFunction): string =>
  one.by === 'name'
    ? t('devices.proof.name', { name: one.name })
    : t('devices.proof.certificate', { id: one.sha256.slice(0, 16) });
