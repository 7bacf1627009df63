using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Stores the configuration as string keys and values, with a version that each change increments.</summary>
internal sealed class SystemConfiguration(KeySpace rows, SystemLeases leases)
{
    /// <summary>The configuration key of the instance's storage format.</summary>
    public const string FormatKey = "roster.format";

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
        foreach (var (key, value) in entry.Changes)
        {
            var row = SystemKeys.Setting(SystemKeys.Bytes(key));
            if (value is null)
                rows.Delete(row);
            else
                rows.Put(row, SystemKeys.Bytes(value));
        }
        rows.Put(SystemKeys.Version, Keys.Number(version + 1));
        return new ConfigurationSet(version + 1);
    }

    public IAnswer Read(ReadConfiguration question)
    {
        var version = Version();
        if (question.UnlessVersion == version)
            return new ConfigurationRead(version, null);

        var prefix = SystemKeys.Setting(SystemKeys.Bytes(question.Prefix));
        var from =
            question.After.StartsWith(question.Prefix, StringComparison.Ordinal) && question.After.Length > 0
                ? KeySpace.Successor(SystemKeys.Bytes(question.After[question.Prefix.Length..]))
                : [];
        var found = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        var room = question.MaxBytes > 0 ? question.MaxBytes : long.MaxValue;
        var last = "";
        foreach (var row in rows.Under(prefix, from))
        {
            room -= prefix.Length + row.Key.Length + row.Value.Length + RowBytes;
            if (room < 0 && last.Length > 0)
                return new ConfigurationRead(version, found.ToImmutable()) { Last = last };

            last = question.Prefix + SystemKeys.Text(row.Key.Span);
            found[last] = SystemKeys.Text(row.Value.Span);
        }
        return new ConfigurationRead(version, found.ToImmutable());
    }

    private ulong Version() => rows.Get(SystemKeys.Version) is { } row ? Keys.Number(row.Span) : 0;
}
