using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Stores the instance's capability keys in the metadata store's configuration, so that all nodes sign and verify with
/// the same keys.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CapabilityKeyBook(KvClient client)
{
    internal const string Key = "capability.keys";

    /// <summary>Loads or creates the keys. Returns null if the metadata store times out.</summary>
    /// <exception cref="EosException">EBADMSG: the stored value is malformed.</exception>
    public async Task<CapabilityKeys?> LoadAsync(TimeSpan within)
    {
        while (
            await client.LookAsync(new ReadConfiguration(Key, null), within).ConfigureAwait(false)
                is ConfigurationRead read
        )
        {
            if (read.Values!.TryGetValue(Key, out var text))
                return CapabilityKeyText.Read(text)
                    ?? throw new EosException(Errno.BadMessage, $"{Key} in the configuration is damaged");
            var fresh = ImmutableSortedDictionary<string, string?>.Empty.Add(
                Key,
                CapabilityKeyText.Write(CapabilityKeyText.Next(null))
            );
            // Another node may have stored keys first, so read them again.
            await client.DoAsync(new SetConfiguration(read.Version, fresh, null), within).ConfigureAwait(false);
        }

        return null;
    }
}
