using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Stores the configuration as string keys and values, with a version that each change increments. It also stores which
/// keys the latest versions changed, so that readers need not read the others again.
/// </summary>
internal sealed class SystemConfiguration(KeySpace rows, SystemLeases leases)
{
    /// <summary>The configuration key of the instance's storage format.</summary>
    public const string FormatKey = "roster.format";

    /// <summary>
    /// The prefix of the records of issued tokens. Writing them keeps the version, so that no conditional write fails
    /// because of them. They must therefore be read without a version.
    /// </summary>
    public const string TokenPrefix = "issued-token/";

    /// <summary>The prefix of what is known about each sync client. These rows keep the version too.</summary>
    public const string SyncDevicePrefix = "sync-device/";

    /// <summary>The number of versions whose changed keys are stored. Changing it is a format change.</summary>
    public const int KeptVersions = 4096;

    /// <summary>Ends each key in the list of a version's keys. UTF-8 never contains it.</summary>
    private const byte KeyEnd = 0xff;

    /// <summary>The overhead of a row in a message, in bytes.</summary>
    private const int RowBytes = 8;

    private static readonly byte[] FormatRow = SystemKeys.Setting(SystemKeys.Bytes(FormatKey));

    /// <summary>The storage format that all nodes support, or 0 until a node has set it.</summary>
    public int Format =>
        rows.Get(FormatRow) is { } row && int.TryParse(row.Span, CultureInfo.InvariantCulture, out var format)
            ? format
            : 0;

    public IAnswer Set(SetConfiguration entry, Moment at)
    {
        if (entry.Fence is { } fence && !leases.Holds(SystemKeys.Bytes(fence.Lease), fence.Token, at.Now))
            return new Refused(Errno.Stale, leases.DescribeStaleFence(fence, at.Now));
        var version = Version();
        if (entry.IfVersion is { } expected && expected != version)
            return new Refused(Errno.Stale, $"the configuration has version {version}, not {expected}");
        var hasDeltas = Format >= Levels.ConfigurationDeltasFormat;
        foreach (var (key, value) in entry.Changes)
        {
            var row = SystemKeys.Setting(SystemKeys.Bytes(key));
            if (value is null)
                rows.Delete(row);
            else
                rows.Put(row, SystemKeys.Bytes(value));
        }

        if (hasDeltas && !entry.Changes.IsEmpty && entry.Changes.Keys.All(KeepsVersion))
            return new ConfigurationSet(version);
        rows.Put(SystemKeys.Version, Keys.Number(++version));
        if (hasDeltas)
            RecordKeys(version, entry.Changes.Keys);
        return new ConfigurationSet(version);
    }

    public IAnswer Read(ReadConfiguration question)
    {
        var version = Version();
        if (question.UnlessVersion == version)
            return new ConfigurationRead(version, null);
        return ReadChanges(question) is { } changes
            ? new ConfigurationRead(version, null) { Changes = changes }
            : ReadPage(question, version);
    }

    private static bool KeepsVersion(string key) =>
        key.StartsWith(TokenPrefix, StringComparison.Ordinal)
        || key.StartsWith(SyncDevicePrefix, StringComparison.Ordinal);

    private static long MaxBytesOf(ReadConfiguration question) =>
        question.MaxBytes > 0 ? question.MaxBytes : long.MaxValue;

    private static IEnumerable<string> KeysIn(ReadOnlyMemory<byte> list)
    {
        for (int end; (end = list.Span.IndexOf(KeyEnd)) >= 0; list = list[(end + 1)..])
            yield return SystemKeys.Text(list.Span[..end]);
    }

    private void RecordKeys(ulong version, IEnumerable<string> keys)
    {
        byte[] list = [.. keys.SelectMany(key => SystemKeys.Bytes(key).Append(KeyEnd))];
        rows.Put(SystemKeys.ConfigurationChange(version), list);
        if (version > KeptVersions)
            rows.Delete(SystemKeys.ConfigurationChange(version - KeptVersions));
    }

    /// <summary>Returns the current values of the changed keys, or null if they are unknown or exceed a page.</summary>
    private ImmutableSortedDictionary<string, string?>? ReadChanges(ReadConfiguration question)
    {
        // The stored versions have no gaps, so if the first is there, all later ones are.
        if (
            question is not { AcceptsChanges: true, UnlessVersion: { } known }
            || !rows.Has(SystemKeys.ConfigurationChange(known + 1))
        )
            return null;

        var lists = rows.Under(SystemKeys.ConfigurationChanges, Keys.Number(known + 1));
        var changes = ImmutableSortedDictionary.CreateBuilder<string, string?>(StringComparer.Ordinal);
        var room = MaxBytesOf(question);
        foreach (var key in lists.SelectMany(list => KeysIn(list.Value)).Where(question.Filter()).ToHashSet())
        {
            var row = SystemKeys.Setting(SystemKeys.Bytes(key));
            var value = rows.Get(row);
            room -= row.Length + value.GetValueOrDefault().Length + RowBytes;
            if (room < 0)
                return null;
            changes[key] = value is { } bytes ? SystemKeys.Text(bytes.Span) : null;
        }
        return changes.ToImmutable();
    }

    private ConfigurationRead ReadPage(ReadConfiguration question, ulong version)
    {
        var found = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        var room = MaxBytesOf(question);
        var last = "";
        foreach (var prefix in question.Prefixes())
        foreach (var row in RowsAfter(prefix, question.After))
        {
            room -= prefix.Length + row.Key.Length + row.Value.Length + RowBytes;
            if (room < 0 && last.Length > 0)
                return new ConfigurationRead(version, found.ToImmutable()) { Last = last };

            last = prefix + SystemKeys.Text(row.Key.Span);
            found[last] = SystemKeys.Text(row.Value.Span);
        }
        return new ConfigurationRead(version, found.ToImmutable());
    }

    /// <param name="after">The last key of the previous page, or empty for the first page.</param>
    private IEnumerable<KvRow> RowsAfter(string prefix, string after)
    {
        var start = SystemKeys.Setting(SystemKeys.Bytes(prefix));
        if (after.Length > 0 && after.StartsWith(prefix, StringComparison.Ordinal))
            return rows.Under(start, KeySpace.Successor(SystemKeys.Bytes(after[prefix.Length..])));
        return string.CompareOrdinal(after, prefix) <= 0 ? rows.Under(start) : [];
    }

    private ulong Version() => rows.Get(SystemKeys.Version) is { } row ? Keys.Number(row.Span) : 0;
}
