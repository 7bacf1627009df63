using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Queries the server of each replica or stripe of a file for its state.</summary>
internal sealed class ReplicaCheck(EosClient client)
{
    public async Task<ImmutableArray<ReplicaState>> RunAsync(FileInformation file, CancellationToken cancel)
    {
        CallerContext.Leave();
        var states = ImmutableArray.CreateBuilder<ReplicaState>();
        var locations = file.File.Content.Locations;
        if (file.File.Content.Layout.IsCoded)
            return await CheckStripesAsync(file, cancel);
        foreach (var fs in locations)
        {
            try
            {
                var redirect = await client.OpenReadAsync(
                    file.Path,
                    [.. locations.Where(other => other != fs)],
                    cancel: cancel
                );
                var (size, sum, item) = await client.DataPorts.StatReplicaAsync(redirect, 0, cancel);
                states.Add(new ReplicaState(fs, size, sum, null) { Item = item });
            }
            catch (TransferFault fault)
            {
                states.Add(new ReplicaState(fs, 0, Checksum.None, new Refusal(fault.Why, fault.Message)));
            }
            catch (EosException offline) when (offline.Why == Errno.NetworkUnreachable)
            {
                states.Add(Unreachable(fs, "the filesystem is offline"));
            }
        }
        return states.ToImmutable();
    }

    /// <summary>Queries the server of each online stripe, using one capability that lists them all.</summary>
    private async Task<ImmutableArray<ReplicaState>> CheckStripesAsync(FileInformation file, CancellationToken cancel)
    {
        var locations = file.File.Content.Locations;
        try
        {
            var redirect = await client.OpenReadAsync(file.Path, cancel: cancel);
            var places = SignedCapability.Peek(redirect.Capability)!.Places;
            var states = new List<ReplicaState>();
            foreach (var fs in locations)
                states.Add(await CheckStripeAsync(redirect, places, fs, cancel));
            return [.. states];
        }
        catch (EosException tooFew) when (tooFew.Why == Errno.NetworkUnreachable)
        {
            return [.. locations.Select(fs => Unreachable(fs, tooFew.Message))];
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
            return Unreachable(fs, "the filesystem is offline");
        var place = places[position];
        var keys = place.IsEncrypted ? redirect.ServerKeys : default;
        var there = redirect with { Host = place.Host, Port = place.Port, Locations = [fs], ServerKeys = keys };
        try
        {
            var (size, _, item) = await client.DataPorts.StatReplicaAsync(there, position, cancel);
            return new ReplicaState(fs, size, Checksum.None, null) { IsStripe = true, Item = item };
        }
        catch (TransferFault fault)
        {
            return new ReplicaState(fs, 0, Checksum.None, new Refusal(fault.Why, fault.Message));
        }
    }

    private static ReplicaState Unreachable(FsId fs, string why) =>
        new(fs, 0, Checksum.None, new Refusal(Errno.NetworkUnreachable, why));
}
