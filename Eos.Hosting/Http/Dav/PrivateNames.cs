using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Checks whether a directory's file is private. Returns null if there is no such file.</summary>
internal delegate Task<bool?> PrivacyProbe(ulong directory);

/// <summary>
/// Tracks the names of the private files that one device has. The client uploads a changed file as a new one if it has
/// also been moved on the device, or deleted in the instance. Only its name then shows that it was private.
/// </summary>
internal sealed class PrivateNames(DeviceRows rows, IClock clock)
{
    /// <summary>How long the name of a file that is gone stays private after the first upload with that name.</summary>
    public static readonly TimeSpan RetryTime = TimeSpan.FromDays(1);

    /// <summary>The value of a row whose file has not been found missing.</summary>
    private const string Listed = "0";

    /// <summary>Passes a listing on, and stores the names of its private files before it ends.</summary>
    public async IAsyncEnumerable<Entry> TrackAsync(ulong directory, IAsyncEnumerable<Entry> entries)
    {
        var found = new List<(string Key, string? Value)>();
        await foreach (var entry in entries)
        {
            if (entry.Sync!.IsPrivate)
                found.Add(($"{PrefixOf(entry.Name)}{directory}", Listed));
            if (found.Count == DeviceRows.RowsPerWrite)
            {
                await rows.WriteAsync(found);
                found.Clear();
            }
            yield return entry;
        }

        await rows.WriteAsync(found);
    }

    /// <summary>Checks whether a new file must be private, because a private file has or had its name.</summary>
    public async Task<bool> ContainsAsync(string name, PrivacyProbe probe)
    {
        var (prefix, now) = (PrefixOf(name), clock.Now.Seconds);
        await foreach (var (key, value) in rows.ReadAsync(prefix))
        {
            var isPrivate = await probe(ulong.Parse(key[prefix.Length..], CultureInfo.InvariantCulture));
            if (isPrivate is null && value == Listed)
            {
                await rows.WriteAsync([(key, $"{now}")]);
                return true;
            }
            if (isPrivate ?? now - long.Parse(value, CultureInfo.InvariantCulture) < RetryTime.TotalSeconds)
                return true;
            await rows.WriteAsync([(key, null)]);
        }

        return false;
    }

    private static string PrefixOf(string name) => $"!{DeviceRows.DigestOf(name)}/";
}
