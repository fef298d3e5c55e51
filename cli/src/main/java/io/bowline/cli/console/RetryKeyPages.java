// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.text.Spans;
import io.bowline.cli.text.TypedSpellings;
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
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The console pages for the keys in retry stores. Thread-safe. */
final class RetryKeyPages {
  /** The most parked keys, and the most waiting keys, that the page lists for one group. */
  private static final int MAX_KEYS_SHOWN = 100;

  private static final int MAX_MESSAGES_SHOWN = 5;

  private final ConsoleStores stores;
  private final ConsoleBacklogPoller monitor;

  private record GroupKeys(
      ConsoleStores.CachedStore store,
      ConsoleTopicGroup group,
      StoredKeys.Summary summary,
      List<StoredKey> keys) {}

  RetryKeyPages(ConsoleStores stores, ConsoleBacklogPoller monitor) {
    this.stores = stores;
    this.monitor = monitor;
  }

  /** Reads the groups that have stored keys: one list for each store that has answered. */
  private List<List<GroupKeys>> readAllKeys(PageContext page) {
    return stores.all().stream()
        .filter(ConsoleStores.CachedStore::isSql)
        .flatMap(store -> {
          ConsoleTopology topology = monitor.awaitTopology(page);
          List<String> topics = topology.spellings().inStores(topology.topics());
          return page
              .queryWithCache(
                  store.queryCache(),
                  List.of("keys", topics),
                  PageContext.DEFAULT_CACHE_TIME,
                  () -> readKeysOfStore(store, topics))
              .stream();
        })
        .toList();
  }

  private static List<GroupKeys> readKeysOfStore(
      ConsoleStores.CachedStore store, List<String> topics) {
    RetryStore retries = JdbcRetryStore.in(store.store().database());
    List<GroupKeys> all = new ArrayList<>();
    for (String topic : topics) {
      for (String group : new TreeSet<>(retries.groups(topic))) {
        StoredKeys keys = retries.keys(topic, group);
        StoredKeys.Summary summary = keys.summary();
        if (summary.keys() > 0) {
          List<StoredKey> first = new ArrayList<>(keys.parked(MAX_KEYS_SHOWN));
          first.addAll(keys.waiting(MAX_KEYS_SHOWN));
          all.add(new GroupKeys(store, new ConsoleTopicGroup(topic, group), summary, first));
        }
      }
    }
    return all;
  }

  Map<String, Object> overviewTile(PageContext page) {
    OverviewTile tile = new OverviewTile(page);
    List<List<GroupKeys>> answers = readAllKeys(page);
    List<StoredKeys.Summary> all =
        answers.stream().flatMap(List::stream).map(GroupKeys::summary).toList();
    long parked = all.stream().mapToLong(StoredKeys.Summary::parked).sum();
    long waiting = all.stream().mapToLong(StoredKeys.Summary::keys).sum() - parked;
    return answers.isEmpty()
        ? tile.unknownCountModel("Parked keys", "/keys", "no retry store")
        : tile.problemCountModel(
            "Parked keys", "/keys", parked, PageFormatter.formatNumber(waiting) + " waiting");
  }

  PageView indexView(PageContext page) {
    page.enableAutoRefresh();
    List<List<GroupKeys>> answers = readAllKeys(page);
    return new PageView(
        "keys",
        "Waiting and parked keys",
        PageView.model(
            "stored", !answers.isEmpty(),
            "groups",
                answers.stream().flatMap(List::stream).map(one -> groupModel(page, one)).toList()));
  }

  private static Map<String, Object> groupModel(PageContext page, GroupKeys groupKeys) {
    StoredKeys.Summary summary = groupKeys.summary;
    return groupKeys.group.toModel(
        "rawTopic",
        groupKeys.group.topic(),
        "rawGroup",
        groupKeys.group.groupName(),
        "store",
        groupKeys.store.index(),
        "summary",
        "%s with %s, %s parked"
            .formatted(
                PageFormatter.formatCount(summary.keys(), "key"),
                PageFormatter.formatCount(summary.messages(), "message"),
                PageFormatter.formatNumber(summary.parked())),
        "overdue",
        summary.overdue().toMinutes() == 0 ? null : Spans.shown(summary.overdue()),
        "cut",
        groupKeys.keys.size() < summary.keys()
            ? PageFormatter.formatNumber(groupKeys.keys.size())
            : null,
        "keys",
        groupKeys.keys.stream()
            .map(key -> keyRow(page, groupKeys.store, groupKeys.group, key))
            .toList());
  }

  private static Map<String, Object> keyRow(
      PageContext page, ConsoleStores.CachedStore store, ConsoleTopicGroup group, StoredKey key) {
    return PageView.model(
        "key", PageFormatter.formatName(key.key().orElse(null)),
        "parked", key.isParked(),
        "running", key.running(),
        "due", key.due().filter(_ -> !key.running()).map(PageFormatter::timeModel).orElse(null),
        "messages", PageFormatter.formatNumber(key.messages()),
        "attempts", key.attempts(),
        "since", PageFormatter.timeModel(key.since()),
        "reason", page.formatter.formatLine(key.reason()),
        "link",
            key.key().map(name -> linkToKey("/keys/key", store.index(), group, name)).orElse(null));
  }

  static ConsoleLink linkToKey(String path, int store, ConsoleTopicGroup group, String key) {
    return group.link(path).withParameter("store", store).withParameter("key", key);
  }

  static StoredKeys openStoredKeys(ConsoleStores.CachedStore store, ConsoleTopicGroup group) {
    return JdbcRetryStore.in(store.store().database()).keys(group.topic(), group.groupName());
  }

  PageView keyView(PageContext page) {
    ConsoleStores.CachedStore store = stores.selectedBy(page.parameters);
    ConsoleTopicGroup group = ConsoleTopicGroup.of(page.parameters);
    String key = page.parameters.requiredAllowingBlank("key");
    Supplier<Optional<Map<String, Object>>> question =
        () ->
            Stream.concat(Stream.of(key), TypedSpellings.of(key.strip()))
                .distinct()
                .map(spelling ->
                    openStoredKeys(store, group)
                        .find(spelling)
                        .map(found -> keyDetailsModel(page, store, group, spelling, found)))
                .flatMap(Optional::stream)
                .findFirst();
    Optional<Map<String, Object>> found =
        page.queryWithCache(
                store.queryCache(),
                List.of("key", group, key),
                PageContext.DEFAULT_CACHE_TIME,
                question)
            .flatMap(one -> one);
    return new PageView(
        "key", "Key " + PageFormatter.formatName(key), group.toModel("found", found.orElse(null)));
  }

  private static Map<String, Object> keyDetailsModel(
      PageContext page,
      ConsoleStores.CachedStore store,
      ConsoleTopicGroup group,
      String key,
      StoredKey found) {
    List<Map<String, Object>> messages = new ArrayList<>();
    for (StoredMessage stored : openStoredKeys(store, group).messages(key, MAX_MESSAGES_SHOWN)) {
      Received message = stored.message();
      Map<String, Object> model =
          page.formatter.messageModel(
              message.headers(), stored.editedBody().orElse(message.body()));
      model.put("id", PageFormatter.formatName(message.id()));
      if (found.isParked() && messages.isEmpty()) {
        model.put(
            "correct",
            linkToKey("/keys/edit", store.index(), group, key).withParameter("id", message.id()));
      }
      messages.add(model);
    }
    Map<String, Object> model = keyRow(page, store, group, found);
    model.put("first", messages);
    model.put("more", found.messages() > messages.size());
    model.put("retry", linkToKey("/keys/retry", store.index(), group, key));
    model.put(
        "skip",
        linkToKey("/keys/skip", store.index(), group, key).withParameter("id", found.messageId()));
    return model;
  }
}
