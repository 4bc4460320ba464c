/*
 * Measures a PKCS#11 module's raw throughput: SESSIONS threads, each with its own session, sign with KEY for MS milliseconds.
 * Usage: hsm-alone MODULE TOKEN PIN KEY SESSIONS MS. Prints signatures per second.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#define CK_PTR *
#define CK_DECLARE_FUNCTION(type, name) type name
#define CK_DECLARE_FUNCTION_POINTER(type, name) type(*name)
#define CK_CALLBACK_FUNCTION(type, name) type(*name)
#define NULL_PTR 0
#include "pkcs11.h"

static CK_FUNCTION_LIST_PTR p11;
static CK_SLOT_ID slot;
static char **words;
static double untilMs;

static double nowMs(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static void *signAll(void *count) {
  CK_SESSION_HANDLE session;
  CK_OBJECT_HANDLE key;
  CK_ULONG found, size;
  CK_OBJECT_CLASS private = CKO_PRIVATE_KEY;
  CK_ATTRIBUTE wanted[] = {{CKA_CLASS, &private, sizeof private}, {CKA_ID, words[4], strlen(words[4])}};
  CK_MECHANISM mechanism = {CKM_RSA_PKCS, NULL, 0};
  CK_BYTE data[51] = {1}, signature[256];
  p11->C_OpenSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session);
  p11->C_FindObjectsInit(session, wanted, 2);
  p11->C_FindObjects(session, &key, 1, &found);
  p11->C_FindObjectsFinal(session);
  while (nowMs() < untilMs) {
    size = sizeof signature;
    if (p11->C_SignInit(session, &mechanism, key) || p11->C_Sign(session, data, sizeof data, signature, &size)) exit(1);
    ++*(long *)count;
  }
  return NULL;
}

int main(int size, char **given) {
  CK_C_INITIALIZE_ARGS locking = {.flags = CKF_OS_LOCKING_OK};
  CK_SLOT_ID slots[16];
  CK_ULONG count = 16;
  CK_TOKEN_INFO info;
  CK_SESSION_HANDLE session;
  pthread_t threads[64];
  long done[64] = {0}, all = 0;
  int sessions, i;
  if (size != 7) return 2;
  words = given;
  sessions = atoi(words[5]);
  ((CK_C_GetFunctionList)dlsym(dlopen(words[1], RTLD_NOW), "C_GetFunctionList"))(&p11);
  p11->C_Initialize(&locking);
  p11->C_GetSlotList(CK_TRUE, slots, &count);
  while (count-- > 0) {
    p11->C_GetTokenInfo(slots[count], &info);
    if (!strncmp((char *)info.label, words[2], strlen(words[2]))) slot = slots[count];
  }
  p11->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &session);
  if (p11->C_Login(session, CKU_USER, (CK_BYTE *)words[3], strlen(words[3]))) return 1;
  untilMs = nowMs() + atoi(words[6]);
  for (i = 0; i < sessions; i++) pthread_create(&threads[i], NULL, signAll, &done[i]);
  for (i = 0; i < sessions; i++) pthread_join(threads[i], NULL), all += done[i];
  printf("%f\n", all * 1000.0 / atoi(words[6]));
  return 0;
}
