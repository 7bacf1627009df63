using System.Collections.Immutable;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Host;

/// <summary>Texts that nodes keep in the group, beside the configuration of the instance.</summary>
internal sealed class GroupRows(KvClient client)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>The rows below a prefix, by the rest of their keys.</summary>
    /// <exception cref="EosException">EAGAIN: the group does not answer.</exception>
    public async Task<ImmutableSortedDictionary<string, string>> ReadAsync(string prefix) =>
        (await LookAsync(prefix)).Rows;

    /// <summary>Sets one row, or removes it (null), unless it is so.</summary>
    /// <exception cref="EosException">EAGAIN: the group does not answer; it may have happened.</exception>
    public Task SetAsync(string key, string? value) => ChangeAsync(key, rows => rows.SetItem("", value));

    /// <param name="change">Makes of the rows below the prefix those that are wanted, with null for one that goes. It
    /// is asked again if somebody else was faster, and refuses by an exception.</param>
    /// <exception cref="EosException">EAGAIN: the group does not answer; it may have happened.</exception>
    public async Task ChangeAsync(
        string prefix,
        Func<ImmutableSortedDictionary<string, string?>, ImmutableSortedDictionary<string, string?>> change
    )
    {
        while (true)
        {
            var (version, rows) = await LookAsync(prefix);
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

    /// <summary>Writes an entry that changes nothing but the version of all rows, and gives that.</summary>
    /// <exception cref="EosException">EAGAIN: the group does not answer.</exception>
    public async Task<ulong> NextVersionAsync() =>
        await client.DoAsync(
            new SetConfiguration(null, ImmutableSortedDictionary<string, string?>.Empty, null),
            Timeout
        )
            is ConfigurationSet set
            ? set.Version
            : throw Unanswered();

    private async Task<(ulong Version, ImmutableSortedDictionary<string, string> Rows)> LookAsync(string prefix) =>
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
        new(Errno.TryAgain, "the metadata store does not answer; it is not known whether anything has changed");
}
