/**
 * A setting in the event log: one value, which one type of event replaces as a whole
 * (docs/development/adr/0018-settings.md).
 */
import type { z } from 'zod';
import { isSameJson } from './canonical-json.ts';
import { accept, type Decider, refuse, type Timed } from './decider.ts';

/** An admin API procedure. node/admin/server/api/procedure-meta.ts defines and checks the access rules. */
interface SettingProcedure {
  /** `topic.procedure` */
  readonly name: `${string}.${string}`;
  readonly access: string;
  readonly roles?: readonly string[];
  readonly additionalAreas?: readonly string[];
}

/** Takes the value under the name of the setting's field, and a reason. */
export interface ChangeProcedure extends SettingProcedure {
  /** Accepts more than the setting's schema. The setting then needs its own handler. */
  readonly input?: z.ZodType;
  readonly needsReason?: true;
  readonly dangerous?: true;
  /** Whether API tokens may call it. */
  readonly allowApiTokens?: boolean;
  /** The approvable action, if a change can make messages or passwords reach somebody new. */
  readonly sensitiveAction?: string;
  /** With `sensitiveAction`: the changes that are not guarded. Either those that leave the setting off or as it is, or those of these keys. */
  readonly approvalExemption?: 'unless-turned-on' | readonly string[];
}

/** Returns the value under the name of the setting's field. */
export interface ReadProcedure extends SettingProcedure {
  /** Open to operators who are restricted to one organisation. */
  readonly scope?: 'organisation';
}

/** What the admin server derives. A setting with both procedures also gets a section in `sealgate apply`. */
interface Administration {
  readonly read?: ReadProcedure;
  readonly change?: ChangeProcedure;
  /** The page of the admin UI that shows a switch for it. Only for an on/off setting with both procedures. */
  readonly page?: 'settings' | 'quarantine' | 'expiring' | 'add-in' | 'notices';
  /** How it appears in a past state. `own-section` is in projections/section-rows.ts, which can mask a secret. */
  readonly audit: 'row' | 'row-if-changed' | 'own-section';
}

interface Declaration<Name, Field, Schema extends z.ZodType, Refusal, Facts, Admin> {
  /** Names its section in `sealgate apply`, and its texts. */
  readonly name: Name;
  readonly stream: string;
  readonly event: string;
  /** The event's field that holds the value. Null if the value's own fields are the event's. */
  readonly field: Field;
  readonly schema: Schema;
  /** Applies until the first event, also after an upgrade. */
  readonly initial: NoInfer<z.output<Schema>>;
  readonly admin: Admin;
  /** Gives equivalent values one form, so that a change without effect records nothing. */
  normalise?(value: z.output<Schema>): NoInfer<z.output<Schema>>;
  /** Why a value that matches the schema is rejected, or null. The caller passes `facts` in the command. */
  validate?(value: z.output<Schema>, facts: Facts): Refusal | null;
  /** The value as the event has it, if that differs. */
  store?(value: z.output<Schema>): unknown;
  /** Completes a stored value, which may be older than some of its fields. */
  restore?(stored: z.output<Schema>): NoInfer<z.output<Schema>>;
  /** The event's newest schema version, if that is not 1, and the oldest one that can represent a value. */
  readonly versions?: { readonly newest: number; minVersionFor(value: z.output<Schema>): number };
  /** The schema versions of the stream's other events, which leave the value as it is. */
  readonly otherEvents?: Readonly<Record<string, number>>;
}

type SettingEvent = Timed<{ type: string; [field: string]: unknown }>;

/** The decider of its stream. The state is the value. */
export interface Setting<Value, Refusal extends string = string, Facts = unknown>
  extends Decider<Timed<{ value: Value }> & Facts, SettingEvent, Value, Refusal | 'malformed'> {
  readonly name: string;
  readonly stream: string;
  readonly field: string | null;
  readonly schema: z.ZodType<Value>;
}

export interface DeclaredSetting<Value> extends Setting<Value> {
  readonly admin: Administration;
}

export function defineSetting<
  const Name extends string,
  const Field extends string | null,
  Schema extends z.ZodType,
  const Admin extends Administration,
  Refusal extends string = never,
  Facts = unknown,
>(
  declaration: Declaration<Name, Field, Schema, Refusal, Facts, Admin>,
): Setting<z.output<Schema>, Refusal, Facts> & {
  readonly name: Name;
  readonly field: Field;
  readonly schema: Schema;
  readonly admin: Admin;
} {
  type Value = z.output<Schema>;
  const { name, stream, event: type, field, schema, initial, admin, versions } = declaration;

  function readValue({ type: _type, at: _at, ...fields }: SettingEvent): Value {
    // The cast is safe: the value matched the schema when it was recorded.
    const stored = (field === null ? Object.assign({}, initial, fields) : fields[field]) as Value;
    return declaration.restore ? declaration.restore(stored) : stored;
  }

  return {
    name,
    stream,
    field,
    schema: schema as Schema & z.ZodType<Value>,
    admin,
    initialState: initial,
    schemas: { [type]: versions?.newest ?? 1, ...declaration.otherEvents },
    minSchemaVersion: (event) => versions?.minVersionFor(readValue(event)) ?? 1,
    decide(command, before) {
      const parsed = schema.safeParse(command.value);
      if (!parsed.success) return refuse('malformed');
      const value = declaration.normalise ? declaration.normalise(parsed.data) : parsed.data;
      const refusal = declaration.validate?.(value, command);
      if (refusal) return refuse(refusal);
      if (isSameJson(value, before)) return accept();
      const stored = declaration.store ? declaration.store(value) : value;
      return accept({ type, ...toFields(field, stored), at: command.at });
    },
    evolve: (before, event) => (event.type === type ? readValue(event) : before),
  };
}

/** A value as the fields of its event, which are also those of its procedures and its audit row. */
export const toFields = (field: string | null, value: unknown): Readonly<Record<string, unknown>> =>
  field === null ? Object.assign({}, value) : { [field]: value };
