using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Where the bytes of files lie, and in which layout. For root.</remarks>
public sealed partial class EosClient
{
    /// <summary>Makes missing replicas and gives up superfluous and lost ones; what was ordered happens soon.</summary>
    /// <param name="excluded">Filesystems that get no new replica.</param>
    public async Task<ImmutableArray<ReplicaWork>> AdjustReplicasAsync(
        string path,
        bool keepsAll = false,
        ImmutableArray<FsId>? excluded = null,
        CancellationToken cancel = default
    ) =>
        (
            await AskAsync<Arranged>(
                head => new AdjustReplicas(head, path, keepsAll) { Excluded = excluded ?? [] },
                cancel
            )
        ).Work;

    /// <summary>Lets one filesystem, or all that have the file, read it and repair what is wrong; soon.</summary>
    /// <param name="glance">They see only whether it is there.</param>
    public async Task<ImmutableArray<ReplicaWork>> VerifyReplicasAsync(
        string path,
        FsId? fs = null,
        bool glance = false,
        FstProtocol.Correction corrects = FstProtocol.Correction.None,
        ulong rate = 0,
        CancellationToken cancel = default
    ) =>
        (
            await AskAsync<Arranged>(
                head => new VerifyReplicas(head, path, fs)
                {
                    Glance = glance,
                    Corrects = corrects,
                    Rate = rate,
                },
                cancel
            )
        ).Work;

    /// <summary>
    /// Makes a further replica from that of the source; with <paramref name="moves"/> the source is then given up.
    /// Soon.
    /// </summary>
    public async Task<ImmutableArray<ReplicaWork>> CopyReplicaAsync(
        string path,
        FsId source,
        FsId target,
        bool moves = false,
        CancellationToken cancel = default
    ) => (await AskAsync<Arranged>(head => new CopyReplica(head, path, source, target, moves), cancel)).Work;

    /// <summary>Gives a file another layout; what is null stays. No byte is moved.</summary>
    public Task ChangeLayoutAsync(
        string path,
        int? stripes = null,
        LayoutId? type = null,
        ChecksumType? checksum = null,
        CancellationToken cancel = default
    ) => AskAsync<Done>(head => new ChangeLayout(head, path, stripes, type, checksum), cancel);

    /// <summary>
    /// Has the bytes of a file stored in another layout, under the same number. Returns when it is done, or after some
    /// seconds while it goes on.
    /// </summary>
    public async Task<ImmutableArray<ReplicaWork>> ConvertAsync(
        string path,
        LayoutId layout,
        CancellationToken cancel = default
    ) => (await AskAsync<Arranged>(head => new ConvertFile(head, path, layout), cancel)).Work;

    public Task DropReplicaAsync(string path, FsId fs, CancellationToken cancel = default) =>
        AskAsync<Done>(head => new DropReplica(head, path, fs), cancel);

    /// <summary>Asks the server of every replica what it has, without moving bytes.</summary>
    public async Task<ImmutableArray<ReplicaState>> CheckReplicasAsync(
        FileInformation file,
        CancellationToken cancel = default
    )
    {
        var states = ImmutableArray.CreateBuilder<ReplicaState>();
        var locations = file.File.Content.Locations;
        if (file.File.Content.Layout.IsCoded)
            return await CheckStripesAsync(file, cancel);
        foreach (var fs in locations)
        {
            try
            {
                var redirect = await OpenReadAsync(
                    file.Path,
                    [.. locations.Where(other => other != fs)],
                    cancel: cancel
                );
                var (size, sum, item) = await _transfer.Value.LookAsync(redirect, 0, cancel);
                states.Add(new ReplicaState(fs, size, sum, null) { Item = item });
            }
            catch (TransferFault fault)
            {
                states.Add(new ReplicaState(fs, 0, Checksum.None, new Refusal(fault.Why, fault.Message)));
            }
            catch (EosException offline) when (offline.Why == Errno.NetworkUnreachable)
            {
                states.Add(NotSeen(fs, "the filesystem is offline"));
            }
        }
        return states.ToImmutable();
    }

    /// <summary>One capability names all stripes that are online; each of their servers says what it has.</summary>
    private async Task<ImmutableArray<ReplicaState>> CheckStripesAsync(FileInformation file, CancellationToken cancel)
    {
        var locations = file.File.Content.Locations;
        try
        {
            var redirect = await OpenReadAsync(file.Path, cancel: cancel);
            var places = SignedCapability.Peek(redirect.Capability)!.Places;
            var states = new List<ReplicaState>();
            foreach (var fs in locations)
                states.Add(await CheckStripeAsync(redirect, places, fs, cancel));
            return [.. states];
        }
        catch (EosException tooFew) when (tooFew.Why == Errno.NetworkUnreachable)
        {
            return [.. locations.Select(fs => NotSeen(fs, tooFew.Message))];
        }
    }

    private async Task<ReplicaState> CheckStripeAsync(
        Redirect redirect,
        ImmutableArray<ReplicaPlace> places,
        FsId fs,
        CancellationToken cancel
    )
    {
        var position = places.ToList().FindIndex(place => place.Fs == fs);
        if (position < 0)
            return NotSeen(fs, "the filesystem is offline");
        var place = places[position];
        var keys = place.IsEncrypted ? redirect.ServerKeys : default;
        var there = redirect with { Host = place.Host, Port = place.Port, Locations = [fs], ServerKeys = keys };
        try
        {
            var (size, _, item) = await _transfer.Value.LookAsync(there, position, cancel);
            return new ReplicaState(fs, size, Checksum.None, null) { IsStripe = true, Item = item };
        }
        catch (TransferFault fault)
        {
            return new ReplicaState(fs, 0, Checksum.None, new Refusal(fault.Why, fault.Message));
        }
    }

    private static ReplicaState NotSeen(FsId fs, string why) =>
        new(fs, 0, Checksum.None, new Refusal(Errno.NetworkUnreachable, why));
}
