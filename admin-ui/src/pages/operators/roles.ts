/** The role types and labels that the operator pages share. */
import type { TFunction } from 'i18next';
import type { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';

export const ROLES = INPUTS.operators.create.roles;

export type AllRoles = Awaited<ReturnType<typeof api.roles.list.query>>;
export type CustomRole = AllRoles['roles'][number];

export function permissionText(name: string, t: TFunction): string {
  const [, level, area] = /^(see|change)-(.*)$/.exec(name) ?? [];
  return area === undefined ? name : `${t(`roles.area.${area}`, area)}: ${t(`roles.level.${level}`)}`;
}
