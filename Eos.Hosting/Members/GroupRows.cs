using System.Collections.Immutable;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Host;

/// <summary>Reads and writes the nodes' string rows in the metadata store, next to the configuration.</summary>
internal sealed class GroupRows(KvClient client)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>Returns the rows under a prefix, keyed by the rest of their keys.</summary>
    /// <exception cref="EosException">EAGAIN: the metadata store does not respond.</exception>
    public async Task<ImmutableSortedDictionary<string, string>> ReadAsync(string prefix) =>
        (await ReadVersionedAsync(prefix)).Rows;

    /// <summary>Sets a row, or removes it if the value is null. Writes nothing if it is unchanged.</summary>
    /// <exception cref="EosException">EAGAIN: no response; the change may have been applied.</exception>
    public Task SetAsync(string key, string? value) => ChangeAsync(key, rows => rows.SetItem("", value));

    /// <param name="change">Returns the new rows (null removes one) or throws. Runs again on conflict.</param>
    /// <exception cref="EosException">EAGAIN: no response; the change may have been applied.</exception>
    public async Task ChangeAsync(
        string prefix,
        Func<ImmutableSortedDictionary<string, string?>, ImmutableSortedDictionary<string, string?>> change
    )
    {
        while (true)
        {
            var (version, rows) = await ReadVersionedAsync(prefix);
            var changes = change(rows!)
                .Where(row => row.Value != rows.GetValueOrDefault(row.Key))
                .ToImmutableSortedDictionary(row => prefix + row.Key, row => row.Value, StringComparer.Ordinal);
            if (changes.IsEmpty)
                return;
            switch (await client.DoAsync(new SetConfiguration(version, changes, null), Timeout))
            {
                case ConfigurationSet:
                    return;
                case Refused { Why: Errno.Stale }:
                    continue;
                case Refused refused:
                    throw new EosException(refused.Why, refused.Text);
                default:
                    throw Unanswered();
            }
        }
    }

    /// <summary>Writes an empty change to increment the version of the rows, and returns that version.</summary>
    /// <exception cref="EosException">EAGAIN: the metadata store does not respond.</exception>
    public async Task<ulong> NextVersionAsync() =>
        await client.DoAsync(
            new SetConfiguration(null, ImmutableSortedDictionary<string, string?>.Empty, null),
            Timeout
        )
            is ConfigurationSet set
            ? set.Version
            : throw Unanswered();

    private async Task<(ulong Version, ImmutableSortedDictionary<string, string> Rows)> ReadVersionedAsync(
        string prefix
    ) =>
        await client.LookAsync(new ReadConfiguration(prefix, null), Timeout)
            is ConfigurationRead { Values: { } rows } read
            ? (
                read.Version,
                rows.ToImmutableSortedDictionary(
                    row => row.Key[prefix.Length..],
                    row => row.Value,
                    StringComparer.Ordinal
                )
            )
            : throw Unanswered();

    private static EosException Unanswered() =>
        new(Errno.TryAgain, "the metadata store does not respond; it is not known whether anything has changed");
}
