/**
 * Marks a setting in the schema of `sealgate.yaml` as one that operators may change (docs/development/adr/0018-settings.md).
 *
 * Any other setting can be changed only on the host. That must include everything that names a file or program, which would
 * give the operator the gateway user's privileges, and `tryOut` (demo mode), which would discard a production gateway's mail.
 */
import type { z } from 'zod';

/** The role that may change an entry, besides the administrator. */
export type ManagingRole = 'network' | 'system';

/** Where and how the admin UI edits a setting, in addition to System → Settings. */
export interface SettingForm {
  /**
   * `delivery` and `tlsMethod` show a field for each of their settings. So does `receiving`, but it saves to the connection
   * policy, which must have a limit of the same name. The others have their own editors.
   */
  readonly name: 'delivery' | 'tlsMethod' | 'receiving' | 'providers' | 'routes' | 'listeners' | 'scanners';
  /** The unit of the input and of its bounds. The unit of the setting itself is the suffix of its name. */
  readonly unit?: 'megabytes' | 'seconds' | 'minutes' | 'hours';
  /** Narrower bounds than the schema's, which catch typing errors. The file can still have any valid value. */
  readonly min?: number;
  readonly max?: number;
  readonly syntax?: 'domain';
}

export interface EditPolicy {
  readonly role: ManagingRole;
  /**
   * - `common` (the default): a cluster can share it, and warns if it differs between gateways
   * - `individual`: a cluster can share it, but it normally differs
   * - `never`: only the file can set it
   */
  readonly sharing?: 'common' | 'individual' | 'never';
  /** No value can redirect messages or passwords, so changing it needs no approval under content protection. */
  readonly isApprovalExempt?: true;
  readonly form?: SettingForm;
}

const editPolicies = new WeakMap<z.core.$ZodType, EditPolicy>();

/** Must wrap the setting's whole schema, including its default. Returns a copy, because settings share schemas. */
export function editable<Schema extends z.ZodType>(schema: Schema, policy: EditPolicy): Schema {
  const copy = schema.clone();
  editPolicies.set(copy, policy);
  return copy;
}

export const findEditPolicy = (schema: z.core.$ZodType): EditPolicy | undefined => editPolicies.get(schema);
