using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Sends the requests of an S3 endpoint for one object of <see cref="FirstDay.User"/>.</summary>
internal sealed class SimObjectPut(InlineWorld world, string key, string text)
{
    private readonly string _hidden = $"{ObjectNames.Unpublished}{world.Eos.NextNumber()}";
    private readonly KeyAddress _at = new(InlineWorld.Folder, world.Home().Id, key);

    public Redirect? Opened { get; private set; }

    /// <summary>Whether the receiving node has one of the locations.</summary>
    public bool HasLocalReplica { get; init; }

    public string ETag => $"{text[0]}{text.Length}";

    /// <returns>Whether the object was acknowledged.</returns>
    public async Task<bool> StoreInlineAsync() =>
        await world.Gateway.RunAsync(
            world.Put(key, text, FirstDay.User) with
            {
                Metadata = new() { OfNewKey = NoOptions.Add(ObjectAttributes.ETag, ETag) },
            }
        ) is Status;

    /// <inheritdoc cref="StoreInlineAsync"/>
    public async Task<bool> StoreDirectlyAsync()
    {
        if (await SendAsync() is not { } held)
            return false;
        if (await world.Gateway.RunAsync(Publish(held.Voucher)) is not KeyProtocol.KeyFound)
            return false;

        world.Gateway.Stepping();
        if (!world.Gateway.IsDead)
            held.Settle(Settlement.Keep);
        return true;
    }

    /// <summary>Opens a direct upload and stores its replicas. Returns null if that fails.</summary>
    public async Task<HeldUpload?> SendAsync()
    {
        var put = world.Put(_hidden, text, FirstDay.User);
        Opened =
            await world.Gateway.RunAsync(
                put with
                {
                    Source = new() { Sender = UploadSender.Publisher },
                    Publication = new() { Supersedes = key },
                }
            ) as Redirect;
        if (Opened is null)
            return null;

        world.Gateway.Stepping();
        var node = world.Servers.Nodes.First(one => Opened.Locations.Contains(one.Id) == HasLocalReplica).Process;
        var sender = new ReplicaSender(node.Server, new HandleServer(node.Parts, node.Handles));
        using var data = new MemoryStream(Encoding.ASCII.GetBytes(text));
        return (await TransferStep.Run(sender.SendAsync(Opened.Capability, data, default))).Value.Held;
    }

    public KeyProtocol.ChangeKey Publish(string voucher, OpenId? expects = null) =>
        new(
            world.Eos.Head(FirstDay.User),
            _at,
            new(KeyAction.Publish, BucketVersioning.Off)
            {
                Source = _hidden,
                Voucher = voucher,
                Expects = expects,
                Attributes = NoOptions.Add(ObjectAttributes.ETag, ETag),
            }
        );
}
