using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>The capacity and usage, in bytes, that XRootD clients are given for a path.</summary>
/// <param name="HasQuota">Whether the numbers are those of a quota, instead of the whole space.</param>
internal sealed record SpaceUsage(SpaceView Space, ulong Capacity, ulong Used, ulong Free, bool HasQuota)
{
    private ulong PercentUsed => Capacity == 0 ? 0 : (ulong)(100m * Used / Capacity);

    /// <summary>Reads the space that the query names, or else the path's quota, or else the default space.</summary>
    public static async Task<SpaceUsage> ReadAsync(EosClient caller, RootPath path, CancellationToken cancel)
    {
        var named = path.Value("eos.space");
        var name = named.Length > 0 ? named : "default";
        var spaces = await caller.SpacesAsync(cancel);
        var space = spaces.Rows.FirstOrDefault(space => space.Name == name)
            ?? throw new EosException(Errno.NoEntry, $"space {name} does not exist");
        var quota = named.Length > 0 ? null : await FindQuotaAsync(caller, path.Path, cancel);
        return quota?.Bytes is { Max: > 0 } bytes
            ? new(space, bytes.Max, bytes.Max - bytes.Left, quota.Writable ?? bytes.Left, HasQuota: true)
            : new(space, space.Sums.Capacity, space.Sums.Used, space.Sums.FreeRw, HasQuota: false);
    }

    /// <summary>
    /// Formats a <c>statvfs</c> response: writable filesystems, free MiB, percent used, and zeros for staging.
    /// </summary>
    public string FormatStatVfs() =>
        string.Create(CultureInfo.InvariantCulture, $"{Space.Sums.Writable} {Free >> 20} {PercentUsed} 0 0 0");

    /// <summary>Formats a <c>query space</c> response.</summary>
    public string FormatSpaceQuery() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"oss.cgroup={Space.Name}&oss.space={Capacity}&oss.free={Free}"
                + $"&oss.maxf={Free}&oss.used={Used}&oss.quota={(HasQuota ? Capacity : -1m)}"
        );

    /// <summary>Returns null if the path is not a directory that the caller may enter.</summary>
    private static async Task<MountProtocol.Room?> FindQuotaAsync(
        EosClient caller,
        string path,
        CancellationToken cancel
    )
    {
        try
        {
            return await caller.AskAsync<MountProtocol.Room>(head => new MountProtocol.AskRoom(head, path), cancel);
        }
        catch (EosException none)
            when (none.Why is Errno.NoEntry or Errno.NotADirectory or Errno.AccessDenied or Errno.NotPermitted)
        {
            return null;
        }
    }
}
