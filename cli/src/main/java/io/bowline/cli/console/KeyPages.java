// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.KeyRepair;
import io.bowline.cli.repair.Operator;
import io.bowline.cli.text.Spans;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Received;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The console pages for the keys in retry stores, with their actions to retry, skip or edit.
 * Thread-safe.
 */
final class KeyPages {
  /** The most parked keys, and the most waiting keys, that the page lists for one group. */
  private static final int MAX_KEYS_SHOWN = 100;

  private static final int MAX_MESSAGES_SHOWN = 5;

  private final Stores stores;
  private final Monitor monitor;

  private record OfGroup(
      Stores.Opened store, Group group, StoredKeys.Summary summary, List<StoredKey> keys) {}

  KeyPages(Stores stores, Monitor monitor) {
    this.stores = stores;
    this.monitor = monitor;
  }

  /** Reads the groups that have stored keys: one list for each store that has answered. */
  private List<List<OfGroup>> readAllKeys(Page page) {
    return stores.all().stream()
        .filter(Stores.Opened::isSql)
        .flatMap(
            store -> {
              List<String> topics = monitor.awaitTopology(page).topics();
              return page
                  .queryWithCache(
                      store.backend(),
                      List.of("keys", topics),
                      Page.DEFAULT_CACHE_TIME,
                      () -> readKeysOfStore(store, topics))
                  .stream();
            })
        .toList();
  }

  private static List<OfGroup> readKeysOfStore(Stores.Opened store, List<String> topics) {
    RetryStore retries = JdbcRetryStore.in(store.store().database());
    List<OfGroup> all = new ArrayList<>();
    for (String topic : topics) {
      for (String group : new TreeSet<>(retries.groups(topic))) {
        StoredKeys keys = retries.keys(topic, group);
        StoredKeys.Summary summary = keys.summary();
        if (summary.keys() > 0) {
          List<StoredKey> first = new ArrayList<>(keys.parked(MAX_KEYS_SHOWN));
          first.addAll(keys.waiting(MAX_KEYS_SHOWN));
          all.add(new OfGroup(store, new Group(topic, group), summary, first));
        }
      }
    }
    return all;
  }

  Map<String, Object> overviewTile(Page page) {
    Tile tile = new Tile(page);
    List<List<OfGroup>> answers = readAllKeys(page);
    List<StoredKeys.Summary> all =
        answers.stream().flatMap(List::stream).map(OfGroup::summary).toList();
    long parked = all.stream().mapToLong(StoredKeys.Summary::parked).sum();
    long waiting = all.stream().mapToLong(StoredKeys.Summary::keys).sum() - parked;
    return answers.isEmpty()
        ? tile.unknownCountModel("Parked keys", "/keys", "no retry store")
        : tile.problemCountModel(
            "Parked keys", "/keys", parked, Shown.formatNumber(waiting) + " waiting");
  }

  View indexView(Page page) {
    page.enableAutoRefresh();
    List<List<OfGroup>> answers = readAllKeys(page);
    return new View(
        "keys",
        "Waiting and parked keys",
        View.model(
            "stored", !answers.isEmpty(),
            "groups",
                answers.stream().flatMap(List::stream).map(one -> groupModel(page, one)).toList()));
  }

  private static Map<String, Object> groupModel(Page page, OfGroup groupKeys) {
    StoredKeys.Summary summary = groupKeys.summary;
    return groupKeys.group.toModel(
        "rawTopic",
        groupKeys.group.topic(),
        "rawGroup",
        groupKeys.group.name(),
        "store",
        groupKeys.store.index(),
        "summary",
        "%s with %s, %s parked"
            .formatted(
                Shown.formatCount(summary.keys(), "key"),
                Shown.formatCount(summary.messages(), "message"),
                Shown.formatNumber(summary.parked())),
        "overdue",
        summary.overdue().toMinutes() == 0 ? null : Spans.shown(summary.overdue()),
        "cut",
        groupKeys.keys.size() < summary.keys() ? Shown.formatNumber(groupKeys.keys.size()) : null,
        "keys",
        groupKeys.keys.stream()
            .map(key -> keyRow(page, groupKeys.store, groupKeys.group, key))
            .toList());
  }

  private static Map<String, Object> keyRow(
      Page page, Stores.Opened store, Group group, StoredKey key) {
    return View.model(
        "key", Shown.formatName(key.key().orElse(null)),
        "parked", key.isParked(),
        "running", key.running(),
        "due", key.due().filter(at -> !key.running()).map(Shown::timeModel).orElse(null),
        "messages", Shown.formatNumber(key.messages()),
        "attempts", key.attempts(),
        "since", Shown.timeModel(key.since()),
        "reason", page.formatter.formatLine(key.reason()),
        "link", key.key().map(name -> linkToKey("/keys/key", store, group, name)).orElse(null));
  }

  private static Link linkToKey(String path, Stores.Opened store, Group group, String key) {
    return group.link(path).withParameter("store", store.index()).withParameter("key", key);
  }

  private static StoredKeys openStoredKeys(Stores.Opened store, Group group) {
    return JdbcRetryStore.in(store.store().database()).keys(group.topic(), group.name());
  }

  View keyView(Page page) {
    Stores.Opened store = stores.selectedBy(page.parameters);
    Group group = Group.of(page.parameters);
    String key = page.parameters.requiredAllowingBlank("key");
    Supplier<Optional<Map<String, Object>>> question =
        () ->
            openStoredKeys(store, group)
                .find(key)
                .map(found -> keyDetailsModel(page, store, group, key, found));
    Optional<Map<String, Object>> found =
        page.queryWithCache(
                store.backend(), List.of("key", group, key), Page.DEFAULT_CACHE_TIME, question)
            .flatMap(one -> one);
    return new View(
        "key", "Key " + Shown.formatName(key), group.toModel("found", found.orElse(null)));
  }

  private static Map<String, Object> keyDetailsModel(
      Page page, Stores.Opened store, Group group, String key, StoredKey found) {
    List<Map<String, Object>> messages = new ArrayList<>();
    for (StoredMessage stored : openStoredKeys(store, group).messages(key, MAX_MESSAGES_SHOWN)) {
      Received message = stored.message();
      Map<String, Object> model =
          page.formatter.messageModel(
              message.headers(), stored.editedBody().orElse(message.body()));
      model.put("id", Shown.formatName(message.id()));
      if (found.isParked() && messages.isEmpty()) {
        model.put(
            "correct",
            linkToKey("/keys/edit", store, group, key).withParameter("id", message.id()));
      }
      messages.add(model);
    }
    Map<String, Object> model = keyRow(page, store, group, found);
    model.put("first", messages);
    model.put("more", found.messages() > messages.size());
    model.put("retry", linkToKey("/keys/retry", store, group, key));
    model.put(
        "skip", linkToKey("/keys/skip", store, group, key).withParameter("id", found.messageId()));
    return model;
  }

  Plan.Request retryRequest(Parameters parameters) {
    String key = parameters.requiredAllowingBlank("key");
    return changeRequest(
        parameters,
        repair -> repair.retry(key),
        (found, change) ->
            Plan.of(
                "Retry",
                found.messages(),
                "Key %s is due now, and its first message gets all its attempts again."
                    .formatted(Shown.formatName(key)),
                change));
  }

  Plan.Request skipRequest(Parameters parameters) {
    String key = parameters.requiredAllowingBlank("key");
    String id = parameters.requiredAllowingBlank("id");
    String effect =
        "Message %s goes to the dead letters, and key %s continues with its later messages."
            .formatted(Shown.formatName(id), Shown.formatName(key));
    return changeRequest(
        parameters,
        repair -> repair.skip(key, id),
        (found, change) -> Plan.of("Skip", 1, effect, change));
  }

  Plan.Request editRequest(Parameters parameters) {
    String key = parameters.requiredAllowingBlank("key");
    String id = parameters.requiredAllowingBlank("id");
    byte[] body = parameters.editedBody();
    String effect =
        "Message %s gets this body, and key %s is due now."
            .formatted(Shown.formatName(id), Shown.formatName(key));
    return changeRequest(
        parameters,
        repair -> repair.edit(key, id, body),
        (found, change) -> Plan.of("Correct and retry", 1, effect, change).withBody(body));
  }

  private Plan.Request changeRequest(
      Parameters parameters,
      Function<KeyRepair, KeyRepair.Outcome> action,
      BiFunction<StoredKey, Supplier<Plan.Result>, Plan> plan) {
    Stores.Opened store = stores.selectedBy(parameters);
    Group group = Group.of(parameters);
    String key = parameters.requiredAllowingBlank("key");
    String absent = "Key %s has no stored message any more".formatted(key);
    StoredKeys keys = openStoredKeys(store, group);
    Function<Operator, Plan.Result> run =
        operator -> {
          KeyRepair.Outcome outcome =
              action.apply(
                  new KeyRepair(keys, group.topic(), group.name(), operator, same -> absent));
          if (outcome.refusal() != null) {
            throw new IllegalStateException(outcome.refusal());
          }
          return Plan.Result.of(Shown.formatName("Key %s is %s.".formatted(key, outcome.effect())));
        };
    return new Plan.Request(
        new Link("/keys"),
        who -> {
          var unused = run.apply(new Operator(who, true));
          StoredKey found = keys.find(key).orElseThrow(() -> new IllegalStateException(absent));
          return plan.apply(
              found,
              () -> {
                StoredKey now = keys.find(key).orElseThrow(() -> new IllegalStateException(absent));
                if (!now.messageId().equals(found.messageId())) {
                  throw new IllegalStateException(
                      "Key %s waits for another message by now: look at it again".formatted(key));
                }
                if (found.isParked()
                    && !failureFingerprint(now).equals(failureFingerprint(found))) {
                  throw new IllegalStateException(
                      "Key %s was tried again meanwhile: look at it again".formatted(key));
                }
                return run.apply(new Operator(who, false));
              });
        });
  }

  private static List<Object> failureFingerprint(StoredKey key) {
    return List.of(key.due(), key.attempts(), key.reason());
  }
}
