using System.Collections.Immutable;
using System.Text;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>CompleteMultipartUpload: makes one file of the parts.</summary>
internal static class Completion
{
    /// <summary>Of each part but the last.</summary>
    public const int LeastPartBytes = 5 << 20;

    /// <summary>Parts whose own checksums are kept with the object.</summary>
    private const int MaxPartChecksums = 1000;

    private const int OpensAtOnce = 16;

    public static async Task RunAsync(S3Call call)
    {
        var target = NewObject.Of(call, call.Request.Key);
        await call.RequireEntryAsync();
        var named = (await S3Xml.ReadAsync(call, "CompleteMultipartUpload", S3Xml.MaxListBytes))
            .Elements("Part")
            .ToList();
        if (named.Count is 0 or > PartSizes.MaxParts)
            throw S3Error.Malformed($"an upload has 1 to {PartSizes.MaxParts} parts");

        // a repeated request finds what the first has made
        var upload = await OpenUpload.FindAsync(call);
        var file = (await target.Client.FindKeyAsync(target.At, "", call.Cancel)).File;
        if (file?.Attributes.GetValueOrDefault(ObjectAttributes.Upload) != call.Request.Query("uploadId"))
        {
            var parts = await ChooseAsync(upload ?? throw S3Error.NoSuchUpload(), named, call.Cancel);
            var attributes = Describe(call.Request, upload, parts);
            file = await S3Xml.KeepAliveAsync(
                call,
                target.StoreAsync(async path => (await JoinAsync(target, path, parts), attributes))
            );
        }

        if (upload is not null)
            await upload.DropAsync();
        target.Describe(file!);
        var sum = ObjectHeaders.ChecksumOf(file!);
        await call.AnswerAsync(
            "CompleteMultipartUploadResult",
            new XElement("Location", $"{call.Http.Request.Scheme}://{call.Http.Request.Host}{call.Request.RawPath}"),
            new XElement("Bucket", call.Request.Bucket),
            new XElement("Key", call.Request.Key),
            new XElement("ETag", ObjectHeaders.QuotedTag(file!)),
            sum?.Xml,
            S3Xml.Optional("ChecksumType", sum?.Type)
        );
    }

    /// <summary>Of a number that is named twice in a row, the later counts.</summary>
    private static async Task<List<FoundObject>> ChooseAsync(
        OpenUpload upload,
        List<XElement> named,
        CancellationToken cancel
    )
    {
        var numbers = named.ConvertAll(part =>
            S3Request.Number(part.Text("PartNumber"), "PartNumber") ?? throw S3Error.Malformed("PartNumber is missing")
        );
        if (numbers.Zip(numbers.Skip(1)).Any(pair => pair.First > pair.Second))
            throw new S3Error(400, "InvalidPartOrder", "the parts are not in the order of their numbers");
        var stored = (await upload.ListPartsAsync(0, PartSizes.MaxParts, cancel)).ToDictionary(
            part => (long)part.Number,
            part => part.File
        );
        var parts = new List<FoundObject>();
        foreach (
            var (index, number) in numbers
                .Index()
                .Where(one => numbers.ElementAtOrDefault(one.Index + 1) != one.Item || one.Item == 0)
        )
        {
            if (!stored.TryGetValue(number, out var file) || !IsMeant(named[index], file))
                throw new S3Error(400, "InvalidPart", $"there is no part {number} with that ETag and checksum");
            parts.Add(new(upload.Client, $"{upload.Folder}/{OpenUpload.NameOf((int)number)}", file));
        }

        return parts.SkipLast(1).Any(part => part.Size < LeastPartBytes)
            ? throw new S3Error(400, "EntityTooSmall", $"each part but the last has at least {LeastPartBytes} bytes")
            : parts;
    }

    private static bool IsMeant(XElement named, FileRecord part) =>
        named.Text("ETag")?.Trim().Trim('"') is { Length: 32 } tag
        && tag == ObjectHeaders.Tag(part)
        && !tag.Contains('-')
        && (
            ObjectHeaders.ChecksumOf(part) is not { } sum
            || (named.Text($"Checksum{sum.Kind}") ?? sum.Value) == sum.Value
        );

    private static ImmutableSortedDictionary<string, string> Describe(
        S3Request request,
        OpenUpload upload,
        List<FoundObject> parts
    )
    {
        if (
            S3Request.Number(request.Header("x-amz-mp-object-size"), "x-amz-mp-object-size") is { } size
            && size != parts.Sum(part => part.Size)
        )
            throw S3Error.Request("the parts do not have the size that was said");
        var tags = parts.SelectMany(part => Convert.FromHexString(ObjectHeaders.Tag(part.File)));
        var all = upload
            .Attributes.SetItem(
                ObjectAttributes.ETag,
                $"{ChecksumStream.Compute(ChecksumType.Md5, [.. tags]).Hex}-{parts.Count}"
            )
            .SetItem(ObjectAttributes.Parts, PartSizes.Text(parts.Select(part => part.Size)))
            .SetItem(ObjectAttributes.Upload, upload.At.Upload);
        var said = ObjectChecksum.In(request.Headers);
        if (
            (upload.Checksum ?? ObjectChecksum.ForParts(said?.Kind, request.Header(ObjectChecksum.TypeHeader)))
            is not { } wanted
        )
            return all;

        var values = parts.ConvertAll(part =>
            ObjectHeaders.ChecksumOf(part.File) is { } own
            && own.Kind == wanted.Kind
            && System.Buffers.Text.Base64.IsValid(own.Value)
                ? own.Value
                : throw S3Error.Request($"a part has no checksum of {wanted.Kind}")
        );
        var sum = wanted.Over([.. values.Zip(parts, (value, part) => (Convert.FromBase64String(value), part.Size))]);
        if (said is not null && (said.Kind != sum.Kind || said.Value.Split('-')[0] != sum.Value.Split('-')[0]))
            throw new S3Error(400, "BadDigest", $"the parts do not have the {said.Kind} that was said");
        all = all.SetItem(ObjectAttributes.Checksum, sum.Text);
        return parts.Count <= MaxPartChecksums && sum.Value.Length < 50
            ? all.SetItem(ObjectAttributes.PartChecksums, string.Join(',', values))
            : all;
    }

    /// <summary>On the disks of the parts if the file can lie there, else through this node.</summary>
    private static async Task<Stored> JoinAsync(NewObject target, string path, List<FoundObject> parts)
    {
        var cancel = target.Call.Cancel;
        var size = (ulong)parts.Sum(part => part.Size);
        var shared = parts
            .Select(part => part.File.Content.Locations.AsEnumerable())
            .Aggregate((all, next) => all.Intersect(next).ToList());
        if (shared.Any() && !parts.Exists(part => part.File.Content.Layout.IsCoded))
        {
            try
            {
                var options = new PutOptions
                {
                    Size = size,
                    Opening = Opening.Join,
                    Beside = [.. shared],
                };
                return await target.Client.PutAsync(path, await ListAsync(parts, cancel), options, cancel: cancel) with
                {
                    Size = size,
                };
            }
            catch (EosException elsewhere)
                when (elsewhere.Why is not (Errno.NoEntry or Errno.NotPermitted or Errno.QuotaExceeded))
            {
                // a disk is full, damaged or away: other replicas and places may do
            }
        }

        return await BytePipe.StoreAsync(
            target.Client,
            path,
            new PutOptions(size) { Replay = 0 },
            async (to, ended) =>
            {
                foreach (var part in parts)
                    await part.CopyToAsync(to.AsStream(leaveOpen: true), null, ended);
            },
            cancel
        );
    }

    private static async Task<Stream> ListAsync(List<FoundObject> parts, CancellationToken cancel)
    {
        var list = new MemoryStream();
        foreach (var some in parts.Chunk(OpensAtOnce))
        {
            foreach (var place in await Task.WhenAll(some.Select(part => part.OpenAsync([], cancel))))
                list.Write(Encoding.ASCII.GetBytes($"{place.Capability}\n"));
        }

        list.Position = 0;
        return list;
    }
}
