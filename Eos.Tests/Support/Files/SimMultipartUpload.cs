using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Api.KeyProtocol;
using static Eos.Api.UploadProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Sends the requests of an S3 endpoint for one multipart upload of <see cref="FirstDay.User"/>. Each method stands for
/// one request of the S3 client, and returns whether that was acknowledged.
/// </summary>
internal sealed class SimMultipartUpload(InlineWorld world, string key)
{
    private readonly DirectoryId _bucket = world.Home().Id;

    public SimGateway Gateway { get; set; } = world.Gateway;

    /// <summary>The id from the last attempt to begin.</summary>
    public string Id { get; private set; } = "";

    private Head Head => world.Eos.Head(FirstDay.User);

    private KeyAddress Key => new(InlineWorld.Folder, _bucket, key);

    private KeyAddress At => Key with { Upload = Id };

    public async Task<bool> BeginAsync()
    {
        Id = $"{world.Eos.NextNumber():x36}";
        var request = new PrepareKey(Head, Key) { Begins = new(Id, NoOptions), Bucket = Cached() };
        return await Gateway.RunAsync(request) is KeyFound { HasBegunUpload: true };
    }

    /// <summary>Sends a small part with its request, and streams a larger one.</summary>
    public async Task<bool> PutPartAsync(int number, string text)
    {
        if (await FindAsync(0) is not { Record: { } record } upload)
            return false;

        var (bytes, attributes) = (Encoding.ASCII.GetBytes(text), NoOptions.Add(ObjectAttributes.ETag, $"{number}"));
        var source = new UploadSource { Sender = UploadSender.Publisher };
        var intent = new UploadIntent { Beside = UploadAttributes.FilesystemsOf(record) };
        if (bytes.Length <= SmallBytes)
        {
            var put = Open(upload, UploadNames.PartOf(Id, number), bytes.Length) with
            {
                Intent = intent,
                Source = source with { Bytes = bytes },
                Metadata = new() { OfNewKey = attributes },
            };
            var answer = await Gateway.RunAsync(put);
            return answer is Redirect redirect ? await FollowAsync(redirect, bytes) : answer is Status;
        }

        var staged = $"{UploadNames.PartsOf(Id)}a{world.Eos.NextNumber():x8}";
        if (
            await Gateway.RunAsync(Open(upload, staged, bytes.Length) with { Source = source, Intent = intent })
            is not Redirect opened
        )
            return false;
        if (await StreamAsync(opened, bytes) is not { } held)
            return false;

        var change = new KeyChange(KeyAction.Publish, default)
        {
            Source = staged,
            Voucher = held.Voucher,
            Attributes = attributes,
        };
        if (await Gateway.RunAsync(new ChangeKey(Head, At with { Part = number }, change)) is not KeyFound)
            return false;
        held.Settle(Settlement.Keep);
        return true;
    }

    public async Task<bool> CompleteAsync()
    {
        if (await FindAsync(UploadNames.MaxParts) is not { } upload)
            return false;
        if (upload.Record is null)
            return await Gateway.RunAsync(new FindKey(Head, Key, "")) is KeyFound { File: { } file }
                && file.Attributes.GetValueOrDefault(ObjectAttributes.Upload) == Id;

        var change = new KeyChange(KeyAction.Publish, BucketVersioning.Off)
        {
            Ends = Id,
            Attributes = NoOptions.Add(ObjectAttributes.ETag, "00-1").Add(ObjectAttributes.Upload, Id),
        };
        change = upload is { Parts: [var only], MustJoin: false }
            ? change with
            {
                Source = UploadNames.PartOf(Id, only.Number),
                SourceOpen = only.File.Open,
            }
            : change with
            {
                Source = $"{ObjectNames.Unpublished}{world.Eos.NextNumber()}",
            };
        if (!UploadNames.IsPart(change.Source) && !await JoinAsync(upload, change.Source))
            return false;
        return await Gateway.RunAsync(new ChangeKey(Head, Key, change)) is KeyFound;
    }

    public async Task<bool> AbortAsync() =>
        await Gateway.RunAsync(new DropUpload(Head, At)) is Done or Refused { Why: Errno.NoEntry };

    private CachedBucket Cached() =>
        new(InlineWorld.Folder, _bucket, CachedBucket.DigestOf(world.Eos.State(_bucket).Self!));

    private async Task<UploadFound?> FindAsync(int parts) =>
        await Gateway.RunAsync(new FindUpload(Head, At, 1, parts) { Bucket = Cached() }) as UploadFound;

    private OpenWrite Open(UploadFound upload, string name, long size) =>
        new(Head, $"{upload.Folder}/{name}", (ulong)size, Overwrite: true, null)
        {
            Earlier = new() { IsConcurrent = true },
        };

    private async Task<bool> JoinAsync(UploadFound upload, string name)
    {
        var list = new StringBuilder();
        foreach (var part in upload.Parts)
        {
            var path = $"{upload.Folder}/{UploadNames.PartOf(Id, part.Number)}";
            if (await Gateway.RunAsync(new OpenRead(Head, path)) is not Redirect read)
                return false;
            list.Append(read.Capability).Append('\n');
        }

        var join = Open(upload, name, upload.Parts.Sum(part => (long)part.File.Content.Size)) with
        {
            Intent = new() { Opening = Opening.Join, Beside = upload.Parts[0].File.Content.Locations },
            Publication = new() { Supersedes = Key.Name, Parts = $"{upload.Folder}/{UploadNames.RecordOf(Id)}" },
        };
        return await Gateway.RunAsync(join) is Redirect opened
            && await FollowAsync(opened, Encoding.ASCII.GetBytes($"{list}"));
    }

    private async Task<HeldUpload?> StreamAsync(Redirect opened, byte[] bytes)
    {
        var node = world.Servers[opened.Locations[0]].Process;
        var sender = new ReplicaSender(node.Server, new HandleServer(node.Parts, node.Handles));
        using var data = new MemoryStream(bytes);
        return (await TransferStep.Run(sender.SendAsync(opened.Capability, data, default))).Value.Held;
    }

    private async Task<bool> FollowAsync(Redirect opened, byte[] body)
    {
        using var peers = new SimPeers(world.Servers, () => false);
        var grant = DraftReopenRequest.GrantOf(opened.Capability);
        Task storing = peers.StoreAsync(
            grant,
            grant.Capability.Content.Size,
            (stream, end) => stream.WriteAsync(body, end).AsTask(),
            world.Eos.Now,
            default
        );
        return await TransferStep.Run(storing) is null;
    }
}
