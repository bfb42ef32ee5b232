/* Goal: a program in C can register and find instances, and each error says what is wrong. Method: the program calls all
 * functions of muster.h with a real node, whose URL is its argument.
 * tests/functional/libraries/test_cpp_library.py runs it. */
#include <muster/muster.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void check(int passed, const char *condition, int line) {
  if (passed) return;
  fprintf(stderr, "line %d: %s is false; the last error is: %s\n", line, condition, muster_error());
  exit(1);
}
#define CHECK(condition) check((condition) != 0, #condition, __LINE__)

static int error_has(const char *text) { return strstr(muster_error(), text) != NULL; }

static void test_wrong_settings(void) {
  CHECK(muster_client_create("nodes") == NULL && error_has("JSON"));
  CHECK(muster_client_create("{\"pol_ms\": 5}") == NULL && error_has("pol_ms"));
  CHECK(muster_client_create("{\"poll_ms\": \"5\"}") == NULL && error_has("poll_ms"));
  CHECK(muster_client_create("{\"eject_after\": 4294967299}") == NULL && error_has("eject_after"));
  CHECK(muster_client_create("{\"nodes\": [\"localhost\"]}") == NULL && error_has("http://HOST:PORT"));
}

static void test_null(void) {
  CHECK(muster_client_close(NULL, 0) == -1 && error_has("client is NULL"));
  CHECK(muster_register(NULL, "{}") == NULL && error_has("client is NULL"));
  CHECK(muster_set_status(NULL, "UP") == -1 && error_has("registration is NULL"));
  CHECK(muster_registration_state(NULL) == NULL && muster_deregister(NULL, 0) == -1);
  CHECK(muster_service_open(NULL, "demo", NULL) == NULL && error_has("client is NULL"));
  CHECK(muster_find(NULL) == NULL && muster_call_begin(NULL, NULL) == NULL && error_has("service is NULL"));
  CHECK(muster_call_address(NULL) == NULL && muster_call_port(NULL) == -1 && error_has("call is NULL"));
  muster_call_responded(NULL, 200);
  muster_call_end(NULL, MUSTER_SUCCESS);
  muster_service_close(NULL);
  muster_free(NULL);
}

static void test_registration(muster_client *client) {
  const char *instance = "{\"service\": \"made\", \"id\": \"c-1\", \"port\": 8080, \"metadata\": {\"weight\": \"7\"}}";
  muster_registration *registration = muster_register(client, instance);
  CHECK(registration != NULL);
  CHECK(strcmp(muster_registration_state(registration), "registered") == 0);
  CHECK(muster_register(client, instance) == NULL && error_has("already registered"));
  CHECK(muster_register(client, "{\"service\": \"made\", \"id\": \"c-2\", \"port\": \"x\"}") == NULL && error_has("port"));
  CHECK(muster_register(client, NULL) == NULL && error_has("instance is NULL"));
  CHECK(muster_set_status(registration, NULL) == -1 && error_has("status is NULL"));
  CHECK(muster_set_status(registration, "READY") == -1 && error_has("READY"));
  CHECK(muster_set_status(registration, "UP") == 0);
  CHECK(muster_deregister(registration, 0) == 0);
}

static void test_calls(const muster_service *service) {
  int outcome;
  char *list = muster_find(service);
  CHECK(list != NULL && strstr(list, "\"id\":\"demo-1\"") != NULL && strstr(list, "\"state\":\"fresh\"") != NULL);
  muster_free(list);
  for (outcome = MUSTER_SUCCESS; outcome <= MUSTER_CANCELLED; ++outcome) {
    muster_call *call = muster_call_begin(service, outcome == MUSTER_SUCCESS ? "user-7" : NULL);
    CHECK(call != NULL && strcmp(muster_call_address(call), "127.0.0.1") == 0 && muster_call_port(call) == 9001);
    if (outcome == MUSTER_CANCELLED) muster_call_responded(call, 200);
    muster_call_end(call, outcome);
  }
}

static void write_if_listed(const char *list, void *file) {
  if (strstr(list, "\"id\":\"c-3\"") != NULL) CHECK(write(*(int *)file, "!", 1) == 1);
}

static void test_changes(muster_client *client) {
  int ends[2];
  char sign;
  muster_registration *registration;
  muster_subscription *subscription;
  muster_service *service = muster_service_open(client, "changing", NULL);
  CHECK(muster_on_change(NULL, write_if_listed, NULL) == NULL && error_has("service is NULL"));
  CHECK(muster_on_change(service, NULL, NULL) == NULL && error_has("callback is NULL"));
  CHECK(pipe(ends) == 0);
  subscription = muster_on_change(service, write_if_listed, &ends[1]);
  CHECK(subscription != NULL);
  muster_service_close(service);
  registration = muster_register(client, "{\"service\": \"changing\", \"id\": \"c-3\"}");
  CHECK(read(ends[0], &sign, 1) == 1);
  muster_subscription_end(subscription);
  muster_subscription_end(NULL);
  CHECK(muster_deregister(registration, 0) == 0);
}

int main(int count, char **arguments) {
  char settings[200];
  muster_client *client;
  muster_service *service, *unknown;
  test_wrong_settings();
  test_null();
  CHECK(count == 2);
  snprintf(settings, sizeof settings, "{\"nodes\": [\"%s\"]}", arguments[1]);
  client = muster_client_create(settings);
  CHECK(client != NULL);
  test_registration(client);
  test_changes(client);
  CHECK(muster_service_open(client, "", NULL) == NULL);
  CHECK(muster_service_open(client, NULL, NULL) == NULL && error_has("name is NULL"));
  unknown = muster_service_open(client, "unknown", NULL);
  CHECK(unknown != NULL && muster_call_begin(unknown, NULL) == NULL && error_has("unknown has no endpoint"));
  CHECK(muster_service_open(client, "demo", "{\"metadata\": 2}") == NULL && error_has("metadata is wrong"));
  service = muster_service_open(client, "demo", "{\"metadata\": {\"version\": \"none\"}, \"slow_start_ms\": 0}");
  CHECK(service != NULL && muster_call_begin(service, NULL) == NULL && error_has("with this metadata"));
  muster_service_close(service);
  service = muster_service_open(client, "demo", NULL);
  CHECK(service != NULL);
  test_calls(service);
  CHECK(muster_client_close(client, 0) == 0);
  test_calls(service); /* with the last list */
  muster_service_close(service);
  muster_service_close(unknown);
  return 0;
}
