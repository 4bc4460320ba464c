/** Whether a user has a seat. */
import { useTranslation } from 'react-i18next';
import type { UserRow } from '#ui/api/types.ts';
import { StatusBadge, type Tone } from '#ui/components/text.tsx';

const TONES: Readonly<Record<UserRow['state'], Tone>> = {
  active: 'good',
  'on-demand': 'calm',
  inactive: 'none',
  removed: 'warn',
};

export const USER_STATES = Object.keys(TONES) as UserRow['state'][];

export function UserState({ state }: Pick<UserRow, 'state'>) {
  const { t } = useTranslation();
  return <StatusBadge tone={TONES[state]}>{t(`people.state.${state}`)}</StatusBadge>;
}
