/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.paddock.Codec;
import dev.paddock.CodecException;
import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.ResolvableType;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Slice;
import org.springframework.data.domain.SliceImpl;
import org.springframework.data.domain.Sort;
import org.springframework.http.ResponseEntity;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** Values written by one instance and read by another: Jackson 3 on Boot 4, Jackson 2 on Boot 3. */
@ExtendWith(OutputCaptureExtension.class)
final class MultiTypeCodecTest {
  private static final AtomicBoolean TRAP_INITIALIZED = new AtomicBoolean();

  record Item(long id, String name) {}

  record Envelope<T>(T data) {}

  record Deadline(@JsonFormat(pattern = "yyyy") Date at) {}

  record Price(@JsonFormat(shape = JsonFormat.Shape.STRING) BigDecimal amount) {}

  record Ids(@JsonFormat(shape = JsonFormat.Shape.STRING) List<Long> ids) {}

  record Flag(@JsonFormat(shape = JsonFormat.Shape.NUMBER) boolean on) {}

  record Day(@JsonFormat(shape = JsonFormat.Shape.NUMBER) DayOfWeek day) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Category(Long parentId) {}

  record Listing(List<Category> items, Map<String, Long> filter) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Remark(long id, String text, Owner owner) {}

  record Owner(@JsonProperty("owner_id") long id) {}

  record Author(@JsonIgnore Long version) {}

  record Article(Long version, Author author) {}

  record Doubling(int value) {
    Doubling {
      value *= 2;
    }
  }

  static class User {
    public String name = "";
    @JsonIgnore public boolean disabled;
    transient int attempts;
  }

  static final class Admin extends User {
    final Set<String> grants = new HashSet<>(Set.of("audit"));
  }

  static final class Reply extends HashMap<String, Object> {
    int status;

    Reply() {
      put("initial", true);
    }
  }

  static final class Node {
    final Set<Node> neighbors = new HashSet<>();
    final String id;

    Node(String id) {
      this.id = id;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Node node && id.equals(node.id);
    }

    @Override
    public int hashCode() {
      return id.hashCode();
    }
  }

  static final class Stamped {
    static final AtomicInteger DAY = new AtomicInteger();
    public int id;
    @JsonIgnore int created = DAY.get();
  }

  static final class Singleton {
    static final Singleton INSTANCE = new Singleton();
  }

  static final class Trap {
    static {
      TRAP_INITIALIZED.set(true);
    }
  }

  private static MultiTypeCodec instance(Type... declared) {
    return instance(JsonCodecs.choose(PaddockProperties.Json.AUTO), declared);
  }

  private static MultiTypeCodec instance(ValueCodecs codecs, Type... declared) {
    MultiTypeCodec types = new MultiTypeCodec("things");
    types.configure(codecs, 0, Item.class.getClassLoader(), List.of(Item.class.getPackageName()));
    for (Type type : declared) {
      types.declare(type, "Things.find");
    }
    return types;
  }

  private static Type generic(Class<?> raw, Class<?> argument) {
    return ResolvableType.forClassWithGenerics(raw, argument).getType();
  }

  @SuppressWarnings("unchecked")
  private static <T> T hit(T value, Type... declared) {
    return (T) instance(declared).decode(instance(declared).encodeOrThrow(value));
  }

  /** Counts how often it is copied or decoded. */
  public record Counted(String name) {
    static final AtomicInteger CREATED = new AtomicInteger();

    public Counted {
      CREATED.incrementAndGet();
    }
  }

  @Test
  void snapshot_isEncodedWithoutBeingVerifiedAgain() {
    MultiTypeCodec types = instance(Counted.class);
    Counted value = new Counted("a");
    Counted.CREATED.set(0);

    byte[] payload = types.encode(types.snapshot(value));

    assertThat(Counted.CREATED).as("one copy for Jackson, and one decoded").hasValue(2);
    assertThat(payload).isEqualTo(types.encodeOrThrow(value));
  }

  @Test
  void customCodecThatDoesNotCopyItsBytes_stillGivesIndependentCopies() {
    Codec<byte[]> identity =
        new Codec<>() {
          @Override
          public byte[] encode(byte[] value) {
            return value;
          }

          @Override
          public byte[] decode(byte[] payload) {
            return payload;
          }
        };
    MultiTypeCodec types = instance(type -> identity, byte[].class);
    byte[] value = {1, 2};

    assertThat(types.snapshot(value)).isEqualTo(value).isNotSameAs(value);
    assertThat(types.copy(value)).isEqualTo(value).isNotSameAs(value);
  }

  /** A collection whose comparator neither JSON nor its fields hold. */
  public static final class Ranking extends TreeSet<String> {
    private static final long serialVersionUID = 1;

    public Ranking() {}

    Ranking(Comparator<String> order) {
      super(order);
    }
  }

  @Test
  void declaredCollectionSubclass_thatWouldLoseItsComparator_isNotStored() {
    Ranking descending = new Ranking(Comparator.reverseOrder());
    descending.add("only");

    assertThat(instance(Ranking.class).snapshot(descending)).isNull();
  }

  @Test
  void immutableValue_whoseTextCannotBeParsed_isNotStored() {
    // The JDK prints this year without the sign that its parser demands.
    List<Object> months = new ArrayList<>(List.of(YearMonth.of(10_000, 1)));

    assertThat(instance(Object.class).snapshot(months)).isNull();
  }

  @TestFactory
  Stream<DynamicTest> values_declaredAsObject_keepClassAndContent() {
    return Stream.of(
            7L,
            (short) 7,
            'x',
            -0.0,
            Float.NaN,
            new BigDecimal("1.50"),
            "\ud800",
            DayOfWeek.MONDAY,
            Timestamp.from(Instant.ofEpochSecond(1, 123_456_789)),
            java.sql.Date.valueOf("2020-02-29"),
            ZonedDateTime.parse("2021-11-07T01:30-05:00[America/New_York]"),
            ZoneOffset.ofHours(2),
            Locale.CANADA_FRENCH,
            new GregorianCalendar(2020, 1, 2),
            OptionalLong.of(3),
            Optional.of(4L),
            new long[][] {{1}, {}},
            new byte[] {-1},
            new Item[] {new Item(1, null)},
            List.of(),
            List.of(1L),
            List.of(1, 2L, 3.0),
            Arrays.asList("ref", null),
            Stream.of(1).toList(),
            Set.of("a"),
            Map.of(new Item(1, "key"), 2L),
            new HashMap<>(Map.of(1L, 'a', 2, "b")),
            new ConcurrentHashMap<>(Map.of("a", 1L)),
            EnumSet.noneOf(DayOfWeek.class),
            new EnumMap<>(Map.of(DayOfWeek.FRIDAY, 1)),
            new TreeSet<>(Set.of(2, 1)),
            Collections.unmodifiableList(new ArrayList<>(List.of(1))),
            new Envelope<>(new Item(1, "a")))
        .map(value ->
            DynamicTest.dynamicTest(
                value.getClass().getName(),
                () -> {
                  Object back = hit(new Envelope<Object>(value), Object.class).data();
                  assertThat(back).isEqualTo(value).hasSameClassAs(value);
                }));
  }

  @Test
  void jsonIgnoredAndTransientFieldsAndSubclasses_surviveARoundTrip() {
    for (User user : List.of(new User(), new Admin())) {
      user.disabled = true;
      user.attempts = 3;
      assertThat(hit(user, User.class))
          .usingRecursiveComparison()
          .withStrictTypeChecking()
          .isEqualTo(user);
    }
    Deadline deadline = new Deadline(Date.from(Instant.parse("2020-06-01T10:00:00Z")));
    assertThat(hit(deadline, Deadline.class)).isEqualTo(deadline);
  }

  static final class Login {
    transient @Nullable String plainPassword;
    transient String regionName = "";
    transient int tokenCount;
    String passwordHint = "";
  }

  static final class Payment {
    transient @Nullable Object detail;
  }

  @Test
  void transientText_keepsTheValueFromBeingStored(CapturedOutput log) {
    Login login = new Login();
    login.regionName = "hush";
    MultiTypeCodec types = instance(Login.class);

    for (Object value : List.of(login, List.of(new Envelope<>(login)), Optional.of(login))) {
      assertThat(types.snapshot(value)).isNull();
      assertThat(types.encode(value)).isEmpty();
    }
    assertThat(log.getAll()).contains("transient field regionName").doesNotContain("hush");
  }

  @Test
  void transientFieldThatCanHoldText_keepsTheValueFromBeingStored() {
    MultiTypeCodec types = instance(Payment.class);
    Payment payment = new Payment();

    for (Object detail :
        List.of(
            "hush".toCharArray(),
            new byte[] {1},
            List.of("hush"),
            Map.of("pin", "hush"),
            Optional.of("hush"),
            new Envelope<>("hush"),
            4_111_111_111_111_111L,
            1234,
            1.5,
            'x')) {
      payment.detail = detail;
      assertThat(types.encode(payment)).as("%s", detail.getClass()).isEmpty();
    }
  }

  @Test
  void transientFlagsAndEmptyValues_areStored() {
    Payment payment = new Payment();

    for (Object detail : List.of(true, "", new ArrayList<>(), Optional.empty())) {
      payment.detail = detail;
      assertThat(hit(payment, Payment.class)).usingRecursiveComparison().isEqualTo(payment);
    }
  }

  @Test
  void storedValueWithATransientSecret_isReadAndCopiedForEachCaller() {
    MultiTypeCodec types = instance(Login.class);
    String fields =
        "\"plainPassword\":\"hush\",\"regionName\":\"\",\"tokenCount\":0,\"passwordHint\":\"\"";

    Login login = (Login) types.decode(stored(Login.class.getName(), fields));

    assertThat(login.plainPassword).isEqualTo("hush");
    assertThat(types.copy(login)).isNotSameAs(login).usingRecursiveComparison().isEqualTo(login);
  }

  @Test
  void scalarsInAnotherForm_areStoredByField() {
    for (Object value :
        List.of(
            new Price(new BigDecimal("19.90")),
            new Ids(new ArrayList<>(List.of(Long.MAX_VALUE))),
            new Flag(true),
            new Day(DayOfWeek.FRIDAY))) {
      assertThat(hit(value, value.getClass())).isEqualTo(value);
      assertThat(instance(value.getClass()).encode(value)).asString(UTF_8).startsWith("#fields\n");
    }
  }

  /** Jackson 2 rejects JSON that lacks the number, so it has to store such a value by field. */
  @Test
  void omittedNullNumber_returnsAsNull_andStaysPlainJsonOnJackson3() {
    Listing listing = listing(Map.of(), new Category(null), new Category(1L));
    boolean jackson3 = JsonCodecs.choose(PaddockProperties.Json.AUTO) instanceof Jackson3Codecs;

    assertThat(hit(listing, Listing.class)).isEqualTo(listing);
    assertThat(instance(Listing.class).encode(listing))
        .asString(UTF_8)
        .startsWith(jackson3 ? Listing.class.getName() : "#fields\n");
  }

  @Test
  void omittedNullNumber_storedByField_isRead() {
    String stored =
        """
        #fields
        [["object","%1$s",{"items":["ARRAY_LIST",null,[\
        ["object","%2$s",{"parentId":null},null,null],\
        ["object","%2$s",{"parentId":["Long","1"]},null,null]]],\
        "filter":["LINKED_HASH_MAP",null,["parentId",["Long","1"]]]},null,null]]\
        """
            .formatted(Listing.class.getName(), Category.class.getName());

    assertThat(instance(Listing.class).decode(stored.getBytes(UTF_8)))
        .isEqualTo(listing(Map.of("parentId", 1L), new Category(null), new Category(1L)));
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  static final class Note {
    static final ThreadLocal<@Nullable String> USER = new ThreadLocal<>();

    public @Nullable String owner = USER.get();

    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public String editor = requireNonNullElse(USER.get(), "");

    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    public boolean signed = USER.get() != null;
  }

  record Notes(Note shared, Note own) {}

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "JACKSON2"})
  void fieldThatJsonIncludeOmits_isNotRefilledByItsInitializer(PaddockProperties.Json library) {
    MultiTypeCodec types = instance(JsonCodecs.choose(library), Notes.class);
    Notes notes = new Notes(new Note(), asUser("ann", Note::new));

    byte[] stored = types.encode(notes);

    assertThat(stored).asString(UTF_8).startsWith(Notes.class.getName());
    assertThat(asUser("bob", () -> types.decode(stored)))
        .usingRecursiveComparison()
        .isEqualTo(notes);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "JACKSON2"})
  void storedJsonThatOmitsFields_isRead(PaddockProperties.Json library) {
    String stored =
        """
        %s
        {"shared":{},"own":{"owner":"ann","editor":"ann","signed":true}}\
        """
            .formatted(Notes.class.getName());

    assertThat(instance(JsonCodecs.choose(library), Notes.class).decode(stored.getBytes(UTF_8)))
        .usingRecursiveComparison()
        .isEqualTo(new Notes(new Note(), asUser("ann", Note::new)));
  }

  private static <T> T asUser(String user, Supplier<T> task) {
    Note.USER.set(user);
    try {
      return task.get();
    } finally {
      Note.USER.remove();
    }
  }

  /** The form by field is several times larger. */
  @Test
  void omittedNullTextOrRenamedField_staysPlainJson() {
    Type type = ResolvableType.forClassWithGenerics(List.class, Remark.class).getType();
    List<Remark> remarks =
        new ArrayList<>(
            List.of(new Remark(1, null, new Owner(3)), new Remark(2, "b", new Owner(4))));

    assertThat(instance(type).encode(remarks)).asString(UTF_8).startsWith("java.util.List");
    assertThat(hit(remarks, type)).isEqualTo(remarks);
  }

  private static Listing listing(Map<String, Long> filter, Category... items) {
    return new Listing(new ArrayList<>(List.of(items)), new LinkedHashMap<>(filter));
  }

  @Test
  void jsonIgnoredField_isDecodedToItsStoredValue_notItsInitializersValue() {
    MultiTypeCodec types = instance(Stamped.class);
    byte[] stored = types.encode(new Stamped());
    int yesterday = Stamped.DAY.getAndIncrement();
    assertThat(((Stamped) types.decode(stored)).created).isEqualTo(yesterday);
  }

  @Test
  void springPageSliceAndResponseEntity_roundTrip() {
    List<Item> items = List.of(new Item(1, "a"));
    Pageable request = PageRequest.of(2, 1, Sort.by(Sort.Order.desc("name").nullsLast()));
    for (Page<Item> page : List.of(new PageImpl<>(items, request, 9), Page.<Item>empty())) {
      assertThat(hit(page, generic(Page.class, Item.class))).isEqualTo(page);
    }
    Slice<Item> slice = new SliceImpl<>(items, request, true);
    assertThat(hit(slice, generic(Slice.class, Item.class))).isEqualTo(slice);
    ResponseEntity<Item> response = ResponseEntity.accepted().eTag("\"1\"").body(items.get(0));
    assertThat(hit(response, generic(ResponseEntity.class, Item.class))).isEqualTo(response);
  }

  @Test
  void twoListTypes_keepTheirElementTypes() {
    Type[] both = {generic(List.class, Integer.class), generic(List.class, Long.class)};
    assertThat(hit(new ArrayList<>(List.of(1L)), both)).containsExactly(1L);
    assertThat(hit(new ArrayList<>(List.of(1)), both)).containsExactly(1);
  }

  @Test
  void maps_keepTheirOrderAndCaseInsensitivity() {
    Map<Integer, String> sparse = new HashMap<>(1024);
    sparse.putAll(Map.of(2, "a", 17, "b"));
    assertThat(hit(sparse).keySet()).containsExactly(2, 17);
    Map<String, Long> sorted = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    Map<String, Long> row = new LinkedCaseInsensitiveMap<>();
    sorted.put("Id", 1L);
    row.put("Id", 1L);
    for (Map<String, Long> map : List.of(sorted, row, Collections.unmodifiableMap(sorted))) {
      assertThat(hit(map).get("ID")).isEqualTo(1L);
    }
    assertThat(instance().snapshot(Collections.unmodifiableMap(row))).isNull();
  }

  @Test
  void mapSubclass_keepsFieldsAndEntries() {
    Reply reply = new Reply();
    reply.clear();
    reply.put("item", new Item(1, "a"));
    reply.status = 201;
    Reply back = hit(reply, Reply.class);
    assertThat(back).isEqualTo(reply);
    assertThat(back.status).isEqualTo(201);
  }

  @Test
  void cyclesAndSingletons_keepTheirIdentity() {
    Node first = new Node("a");
    Node second = new Node("b");
    first.neighbors.add(second);
    second.neighbors.add(first);
    Node back = hit(first, Node.class);
    Set<Node> around = back.neighbors.iterator().next().neighbors;
    assertThat(around.contains(first)).isTrue();
    assertThat(around).singleElement().isSameAs(back);
    assertThat(hit(Singleton.INSTANCE, Singleton.class)).isSameAs(Singleton.INSTANCE);
  }

  @Test
  void classNamePlusJsonFormat_isReadAndWrittenUnchanged() {
    String stored = Item.class.getName() + "\n{\"id\":1,\"name\":\"a\"}";
    assertThat(instance(Item.class).decode(stored.getBytes(UTF_8))).isEqualTo(new Item(1, "a"));
    assertThat(instance(Item.class).encode(new Item(1, "a"))).asString(UTF_8).isEqualTo(stored);
    assertThat(
            instance(generic(List.class, Long.class))
                .decode("?java.util.List<java.lang.Long>\n[1]".getBytes(UTF_8)))
        .isEqualTo(Optional.of(List.of(1L)));
  }

  private static byte[] stored(String type, String fields) {
    return ("#fields\n[[\"object\",\"" + type + "\",{" + fields + "},null,null]]").getBytes(UTF_8);
  }

  @Test
  void fieldByFieldFormat_ignoresRemovedFields_andRejectsNewOrChangedOnes() {
    MultiTypeCodec types = instance(Item.class);
    String id = "\"id\":[\"Long\",\"1\"]";
    assertThat(types.decode(stored(Item.class.getName(), id + ",\"old\":1,\"name\":\"a\"")))
        .isEqualTo(new Item(1, "a"));
    for (String fields : List.of(id, id + ",\"name\":1")) {
      assertThatThrownBy(() -> types.decode(stored(Item.class.getName(), fields)))
          .isInstanceOf(CodecException.class);
    }
  }

  @Test
  void storedClassName_cannotInstantiateAnUndeclaredClass() {
    for (String name :
        List.of(
            Trap.class.getName(),
            "java.lang.Thread",
            "org.springframework.cache.support.NullValue",
            "no.Such")) {
      assertThatThrownBy(() -> instance(Object.class).decode(stored(name, "")))
          .isInstanceOf(CodecException.class);
    }
    assertThat(TRAP_INITIALIZED).isFalse();
    assertThatThrownBy(
            () -> instance(Item.class).decode(stored(Doubling.class.getName(), "\"value\":1")))
        .hasMessageContaining("not among the types");
  }

  @Test
  void unsupportedValues_areLoggedOnce_withoutTheirData(CapturedOutput log) {
    Object deep = "hush";
    for (int i = 0; i < 10_000; i++) {
      deep = List.of(deep);
    }
    MultiTypeCodec types = instance(Doubling.class);
    for (Object value :
        List.of(
            new Doubling(1),
            new Doubling(2),
            deep,
            new Envelope<Runnable>(() -> {}),
            Thread.currentThread())) {
      assertThat(types.snapshot(value)).isNull();
    }
    assertThat(log.getAll())
        .containsOnlyOnce("Doubling (Things.find) is returned but not stored")
        .contains("spring.cache.type=redis")
        .doesNotContain("hush");
  }

  @Test
  void customCodec_thatCannotRoundTripASubclass_doesNotFallBackToTheBuiltInCodec() {
    MultiTypeCodec types = instance(type -> new Jackson2Codecs().codecOf(type), User.class);
    assertThat(types.snapshot(new User())).isInstanceOf(User.class);
    assertThat(types.snapshot(new Admin())).isNull();
  }
}
