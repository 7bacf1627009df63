using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;

namespace Eos.Instance;

/// <summary>
/// Defines the keys of the instance configuration in the metadata store. Every node tracks the keys under
/// <c>instance/</c> and the S3 keys; the change log and saved copies are read on demand. Other keys (capability keys,
/// cluster, master) belong to other components and are not shown. Pure.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class InstanceRows
{
    /// <summary>The prefix of the current configuration, which every node reads.</summary>
    public const string Live = "instance/";

    /// <summary>The prefix of the change log. The change number follows as 16 hexadecimal digits.</summary>
    public const string Log = "instance-log/";

    /// <summary>
    /// The prefixes for the names and dates of saved configurations, and of backups of replaced ones. Their contents
    /// are stored under <see cref="Text"/>.
    /// </summary>
    public const string Saved = "instance-saved/",
        Backup = "instance-backup/";

    /// <summary>
    /// The prefix of saved and backed-up contents. The <see cref="Saved"/> or <see cref="Backup"/> key follows it.
    /// </summary>
    public const string Text = "instance-text/";

    /// <summary>The prefix of S3 keys. They are not values, so that the change log never shows a secret.</summary>
    internal const string AccessKeys = "s3-key/";

    internal const string ChangeCountKey = Live + "changes";

    private const string ValuePrefix = Live + "v/",
        RecentOperationsKey = Live + "recent",
        NameKey = Live + "name";

    /// <summary>The max characters per change log row, so that the whole log fits in one response.</summary>
    private const int MaxNoteLength = 2_000;

    /// <summary>The number of recent operations that are kept to detect retries.</summary>
    private const int MaxRecentOperations = 64;

    /// <summary>Builds the state from the rows under <see cref="Live"/>.</summary>
    public static InstanceState Read(ulong version, ImmutableSortedDictionary<string, string> rows) =>
        Update(InstanceState.Empty, new ConfigurationRead(version, rows)).State;

    /// <summary>Creates the query for <see cref="Update"/>. The state is null if nothing was read yet.</summary>
    internal static ReadConfiguration ChangesAfter(InstanceState? state) =>
        ReadConfiguration.Since(state?.Version, Live, AccessKeys, SystemConfiguration.FormatKey);

    /// <summary>Applies a response, which has either all rows or the changes since this or an earlier state.</summary>
    internal static (InstanceState State, ImmutableArray<RowEdit> Edits) Update(
        InstanceState state,
        ConfigurationRead read
    )
    {
        var rows = read.Changes;
        if (read.Values is { } all)
            rows = all!;
        var values = new Dictionary<(string Section, string Key), string?>();
        foreach (var (section, keys) in read.Values is null ? InstanceState.Empty.Sections : state.Sections)
        foreach (var key in keys.Keys)
            values[(section, key)] = null;
        foreach (var (row, text) in rows)
            if (TrackedNameOf(row) is { } name)
                values[name] = text;

        var format = rows.GetValueOrDefault(SystemConfiguration.FormatKey) is { } number
            ? int.Parse(number, CultureInfo.InvariantCulture)
            : state.Format;
        foreach (var (section, key, value) in OlderDefaults.Of(format))
            if (values.GetValueOrDefault((section, key), state[section, key]) is null)
                values[(section, key)] = value;

        var edits = state.EditsFor(values.Select(value => (value.Key.Section, value.Key.Key, value.Value)));
        var next = state.With(edits) with
        {
            Version = read.Version,
            Format = format,
            SettingsVersion = edits.All(edit => edit.IsOfAccount)
                ? state.SettingsVersion ?? read.Version
                : read.Version,
            Changes = rows.GetValueOrDefault(ChangeCountKey) is { } count
                ? ulong.Parse(count, CultureInfo.InvariantCulture)
                : state.Changes,
            Name = rows.GetValueOrDefault(NameKey) ?? state.Name,
            Recent = rows.GetValueOrDefault(RecentOperationsKey) is { } recent ? [.. recent.Split(' ')] : state.Recent,
        };
        return (next, edits);
    }

    /// <summary>Returns the prefix of a section's rows in the metadata store.</summary>
    internal static string PrefixOf(string section) => $"{ValuePrefix}{section}:";

    /// <summary>Returns the row in the metadata store that holds a value of the state.</summary>
    internal static string RowOf(string section, string key) =>
        (section == AccountSections.AccessKey ? AccessKeys : PrefixOf(section)) + key;

    /// <summary>Returns the edits that rows make. A row that the state does not hold has an empty section.</summary>
    internal static ImmutableArray<RowEdit> EditsOf(
        InstanceState state,
        ImmutableSortedDictionary<string, string?> rows
    ) =>
        [
            .. from row in rows
            let name = TrackedNameOf(row.Key) ?? (Section: "", row.Key)
            select new RowEdit(name.Section, name.Key, state[name.Section, name.Key], row.Value),
        ];

    /// <summary>Extracts the keys and values of one section from rows of the metadata store.</summary>
    internal static IEnumerable<KeyValuePair<string, string>> ReadSection(
        ImmutableSortedDictionary<string, string> rows,
        string section
    )
    {
        var prefix = PrefixOf(section);
        return rows.Where(row => row.Key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(row => KeyValuePair.Create(row.Key[prefix.Length..], row.Value));
    }

    /// <summary>Returns a row's section and key, or empty strings if it is not a configuration value.</summary>
    internal static (string Section, string Key) NameOf(string row) =>
        row.StartsWith(ValuePrefix, StringComparison.Ordinal) ? Split(row[ValuePrefix.Length..]) : ("", "");

    /// <summary>Reduces a revision to what differs from the state. Returns null if nothing does.</summary>
    public static Revision? Effective(InstanceState state, Revision revision)
    {
        var values = revision
            .Values.Where(v => Split(v.Key) is var (section, key) && state[section, key] != v.Value)
            .ToImmutableSortedDictionary(StringComparer.Ordinal);
        return
            values.IsEmpty
            && revision.Rows.IsEmpty
            && revision.Note.Length == 0
            && (revision.Name ?? state.Name) == state.Name
            ? null
            : revision with
            {
                Values = values,
            };
    }

    /// <summary>Evaluates a change. There are no rows to write if it is rejected, repeated or without effect.</summary>
    internal static (Refusal? Error, ImmutableSortedDictionary<string, string?> Rows) Plan(
        InstanceState state,
        InstanceProtocol.Change change,
        Instant now,
        ulong keep
    )
    {
        var revision = state.Recent.Contains(change.Op.ToString()) ? Revision.None : change.Revise(state);
        if (revision.Refusal is null && Effective(state, UnrestoredRows.Supersede(state, revision)) is { } effective)
            return (null, Write(state, effective, change.Op, now, keep));
        return (revision.Refusal, ImmutableSortedDictionary<string, string?>.Empty);
    }

    /// <summary>Returns the rows that apply a revision, log it, and record its operation id.</summary>
    /// <param name="keep">The number of changes that the log retains.</param>
    public static ImmutableSortedDictionary<string, string?> Write(
        InstanceState state,
        Revision revision,
        OpId op,
        Instant now,
        ulong keep
    )
    {
        var number = state.Changes + 1;
        var rows = revision.Rows.ToBuilder();
        foreach (var (key, value) in revision.Values)
            rows[ValuePrefix + key] = value;
        rows[ChangeCountKey] = number.ToString(CultureInfo.InvariantCulture);
        rows[RecentOperationsKey] = string.Join(' ', state.Recent.Append(op.ToString()).TakeLast(MaxRecentOperations));
        if (revision.Name is { } name)
            rows[NameKey] = name;
        rows[LogRow(number)] = Describe(revision, now);
        if (number > keep)
            rows[LogRow(number - keep)] = null;
        return rows.ToImmutable();
    }

    /// <summary>Formats a time in UTC, for the change log and the names of backups.</summary>
    public static string Date(Instant now, string format) =>
        now.ToDateTimeOffset().UtcDateTime.ToString(format, CultureInfo.InvariantCulture);

    /// <summary>Splits a name at its first colon.</summary>
    public static (string Section, string Key) Split(string name)
    {
        var colon = name.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? (name, "") : (name[..colon], name[(colon + 1)..]);
    }

    /// <summary>Returns the section and key under which a state holds a row, or null if it does not.</summary>
    private static (string Section, string Key)? TrackedNameOf(string row) =>
        row.StartsWith(ValuePrefix, StringComparison.Ordinal) ? NameOf(row)
        : row.StartsWith(AccessKeys, StringComparison.Ordinal) ? (AccountSections.AccessKey, row[AccessKeys.Length..])
        : null;

    private static string LogRow(ulong number) => $"{Log}{number.ToString("x16", CultureInfo.InvariantCulture)}";

    private static string Describe(Revision revision, Instant now)
    {
        var text = DescribeWhole(revision, now);
        return text.Length > MaxNoteLength ? text[..MaxNoteLength] + "…" : text;
    }

    private static string DescribeWhole(Revision revision, Instant now)
    {
        var date = Date(now, "yyyy-MM-dd HH:mm:ss");
        if (revision.Note.Length > 0)
            return $"{date} : {revision.Note}";
        return string.Join(
            '\n',
            revision.Values.Select(v =>
                v.Value is null ? $"{date} : del config {v.Key}" : $"{date} : set config {v.Key} => {v.Value}"
            )
        );
    }
}
