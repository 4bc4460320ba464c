/*
 * A PKCS#11 module that injects faults which SoftHSM cannot produce. It forwards every call to SoftHSM, except as
 * configured in the file named by FAULTS. The file is read on each call and has one fault per line:
 *
 *   slow MS     delays each signature
 *   login MS    delays C_Login
 *   end MS      delays C_Finalize
 *   gone        the token is removed: there is no slot, and all sessions are closed
 *   broken      object searches fail
 *   lacks N     mechanism N (decimal) is unavailable
 *   line N      each thread has its own connection and login, as with the p11-kit client; changing N breaks them
 *               until that thread calls C_Finalize
 *   full        no more sessions can be opened
 *   protected   no read/write sessions can be opened
 *   vague       an unusable key returns CKR_HOST_MEMORY, as in NSS
 *   ignores N   secret keys are created without attribute N, as NSS does with CKA_WRAP_WITH_TRUSTED
 *   rejects N   a template for a new secret key is rejected if it has attribute N
 *   wrapped     private keys cannot be created from plaintext, as in FIPS mode
 *   mute        private keys are imported without permission to decrypt
 *   x25519 N    generating an X25519 key returns error N
 *   derive N    C_DeriveKey returns error N
 *   stored      secret keys cannot be created as session objects
 *   wrap N      C_WrapKey returns error N
 */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#define CK_PTR *
#define CK_DECLARE_FUNCTION(type, name) type name
#define CK_DECLARE_FUNCTION_POINTER(type, name) type(*name)
#define CK_CALLBACK_FUNCTION(type, name) type(*name)
#define NULL_PTR 0
#include "pkcs11.h"

static CK_FUNCTION_LIST ours;
static CK_FUNCTION_LIST_PTR real;
static __thread long line, loggedInOn;

static long fault(const char *word, long wanted) {
  FILE *file = fopen(getenv("FAULTS"), "r");
  char name[20];
  long value, found = 0;
  if (!file) return 0;
  while (fscanf(file, "%19s %ld", name, &value) == 2)
    if (!strcmp(name, word) && (!wanted || wanted == value)) found = value;
  fclose(file);
  return found;
}

/* Simulates token removal, which discards all sessions and logins. */
static int gone(void) {
  CK_SLOT_ID slots[64];
  CK_ULONG count = 64;
  if (!fault("gone", 0)) return 0;
  if (real->C_GetSlotList(CK_TRUE, slots, &count) == CKR_OK)
    while (count > 0) real->C_CloseAllSessions(slots[--count]);
  return 1;
}

static int cut(void) {
  if (!line) line = fault("line", 0);
  return line != fault("line", 0);
}

static CK_RV GetSessionInfo(CK_SESSION_HANDLE session, CK_SESSION_INFO_PTR info) {
  if (cut()) return CKR_DEVICE_ERROR;
  CK_RV rv = real->C_GetSessionInfo(session, info);
  if (loggedInOn != line) info->state = CKS_RW_PUBLIC_SESSION;
  return rv;
}

static CK_RV GetSlotList(CK_BBOOL present, CK_SLOT_ID_PTR slots, CK_ULONG_PTR count) {
  if (cut()) return CKR_DEVICE_ERROR;
  if (!gone()) return real->C_GetSlotList(present, slots, count);
  *count = 0;
  return CKR_OK;
}

static CK_RV OpenSession(CK_SLOT_ID slot, CK_FLAGS flags, CK_VOID_PTR own, CK_NOTIFY notify, CK_SESSION_HANDLE_PTR session) {
  if (fault("full", 0)) return CKR_SESSION_COUNT;
  if (fault("protected", 0) && flags & CKF_RW_SESSION) return CKR_TOKEN_WRITE_PROTECTED;
  return real->C_OpenSession(slot, flags, own, notify, session);
}

static CK_RV SignInit(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) {
  if (cut()) return CKR_DEVICE_ERROR;
  if (loggedInOn != line) return CKR_USER_NOT_LOGGED_IN;
  CK_RV rv = gone() ? CKR_DEVICE_REMOVED : real->C_SignInit(session, mechanism, key);
  return rv != CKR_OK && fault("vague", 0) ? CKR_HOST_MEMORY : rv;
}

static CK_RV FindObjectsInit(CK_SESSION_HANDLE session, CK_ATTRIBUTE_PTR template, CK_ULONG count) {
  return fault("broken", 0) ? CKR_GENERAL_ERROR : real->C_FindObjectsInit(session, template, count);
}

static CK_RV Sign(CK_SESSION_HANDLE session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out, CK_ULONG_PTR outSize) {
  usleep(1000 * fault("slow", 0));
  return real->C_Sign(session, data, size, out, outSize);
}

static CK_RV Login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_UTF8CHAR_PTR pin, CK_ULONG size) {
  usleep(1000 * fault("login", 0));
  loggedInOn = line;
  return real->C_Login(session, user, pin, size);
}

static CK_RV Finalize(CK_VOID_PTR nothing) {
  line = loggedInOn = 0;
  CK_RV rv = real->C_Finalize(nothing);
  if (rv == CKR_OK) usleep(1000 * fault("end", 0));
  return rv;
}

static CK_RV Decrypt(CK_SESSION_HANDLE session, CK_BYTE_PTR data, CK_ULONG size, CK_BYTE_PTR out, CK_ULONG_PTR outSize) {
  return gone() ? CKR_GENERAL_ERROR : real->C_Decrypt(session, data, size, out, outSize);
}

static CK_RV GetMechanismInfo(CK_SLOT_ID slot, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO_PTR info) {
  return fault("lacks", type) ? CKR_MECHANISM_INVALID : real->C_GetMechanismInfo(slot, type, info);
}

static CK_RV DecryptInit(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE key) {
  if (fault("lacks", mechanism->mechanism)) return CKR_MECHANISM_INVALID;
  return real->C_DecryptInit(session, mechanism, key);
}

static CK_RV GenerateKey(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_ATTRIBUTE_PTR template, CK_ULONG count, CK_OBJECT_HANDLE_PTR key) {
  CK_ATTRIBUTE kept[count];
  CK_ULONG size = 0;
  for (CK_ATTRIBUTE_PTR one = template; one < template + count; one++) {
    if (one->type == CKA_TOKEN && !*(CK_BBOOL *)one->pValue && fault("stored", 0)) return CKR_ATTRIBUTE_VALUE_INVALID;
    if (one->type != CKA_CLASS && fault("rejects", one->type)) return CKR_ATTRIBUTE_TYPE_INVALID;
    if (one->type == CKA_CLASS || !fault("ignores", one->type)) kept[size++] = *one;
  }
  return real->C_GenerateKey(session, mechanism, kept, size, key);
}

static CK_RV CreateObject(CK_SESSION_HANDLE session, CK_ATTRIBUTE_PTR template, CK_ULONG count, CK_OBJECT_HANDLE_PTR key) {
  for (CK_ATTRIBUTE_PTR one = template; one < template + count; one++) {
    if (one->type == CKA_CLASS && *(CK_ULONG *)one->pValue == CKO_PRIVATE_KEY && fault("wrapped", 0)) return CKR_TEMPLATE_INCONSISTENT;
    if (one->type == CKA_DECRYPT && fault("mute", 0)) *(CK_BBOOL *)one->pValue = CK_FALSE;
  }
  return real->C_CreateObject(session, template, count, key);
}

static CK_RV DeriveKey(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE base, CK_ATTRIBUTE_PTR template, CK_ULONG count, CK_OBJECT_HANDLE_PTR key) {
  CK_RV rv = gone() ? CKR_DEVICE_REMOVED : fault("derive", 0);
  return rv ? rv : real->C_DeriveKey(session, mechanism, base, template, count, key);
}

/* Only an X25519 key is generated without permission to sign. */
static CK_RV GenerateKeyPair(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_ATTRIBUTE_PTR public, CK_ULONG publicCount, CK_ATTRIBUTE_PTR private, CK_ULONG privateCount, CK_OBJECT_HANDLE_PTR publicKey, CK_OBJECT_HANDLE_PTR privateKey) {
  for (CK_ATTRIBUTE_PTR one = private; one < private + privateCount; one++)
    if (one->type == CKA_SIGN && !*(CK_BBOOL *)one->pValue && fault("x25519", 0)) return fault("x25519", 0);
  return real->C_GenerateKeyPair(session, mechanism, public, publicCount, private, privateCount, publicKey, privateKey);
}

static CK_RV WrapKey(CK_SESSION_HANDLE session, CK_MECHANISM_PTR mechanism, CK_OBJECT_HANDLE by, CK_OBJECT_HANDLE key, CK_BYTE_PTR out, CK_ULONG_PTR outSize) {
  CK_RV rv = fault("wrap", 0);
  return rv ? rv : real->C_WrapKey(session, mechanism, by, key, out, outSize);
}

/* Skips SoftHSM's exit handlers, which would crash the process if calls are still blocked when the tests end. */
static void leave(int status, void *unused) { _exit(status); }

CK_RV C_GetFunctionList(CK_FUNCTION_LIST_PTR_PTR list) {
  if (!real) on_exit(leave, NULL);
  CK_C_GetFunctionList get = (CK_C_GetFunctionList)dlsym(dlopen(getenv("REAL_MODULE"), RTLD_NOW), "C_GetFunctionList");
  get(&real);
  ours = *real;
  ours.C_GetSessionInfo = GetSessionInfo;
  ours.C_OpenSession = OpenSession;
  ours.C_GetSlotList = GetSlotList;
  ours.C_FindObjectsInit = FindObjectsInit;
  ours.C_SignInit = SignInit;
  ours.C_Sign = Sign;
  ours.C_Login = Login;
  ours.C_Finalize = Finalize;
  ours.C_Decrypt = Decrypt;
  ours.C_GetMechanismInfo = GetMechanismInfo;
  ours.C_DecryptInit = DecryptInit;
  ours.C_GenerateKey = GenerateKey;
  ours.C_GenerateKeyPair = GenerateKeyPair;
  ours.C_CreateObject = CreateObject;
  ours.C_DeriveKey = DeriveKey;
  ours.C_WrapKey = WrapKey;
  *list = &ours;
  return CKR_OK;
}
