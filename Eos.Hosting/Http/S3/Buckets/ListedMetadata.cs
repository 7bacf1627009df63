using System.Xml;
using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Adds the metadata and tags of objects to a listing with MinIO's <c>metadata=true</c>. The permission to list does
/// not cover them, so each object is looked up as the caller.
/// </summary>
internal static class ListedMetadata
{
    private const int ParallelLookups = 16;

    /// <summary>Returns the additional elements of each row; none unless the request asks for them.</summary>
    public static async Task<ILookup<KeyRow, XElement>> ReadAsync(S3Call call, List<KeyRow> rows, bool areVersions)
    {
        var found = new List<(KeyRow Row, XElement Element)>();
        var objects =
            call.Request.Query("metadata") == "true" ? rows.FindAll(row => row.File?.IsDeleteMarker() == false) : [];
        foreach (var some in objects.Chunk(ParallelLookups))
        {
            var described = await Task.WhenAll(
                some.Select(row => DescribeAsync(call, row.Key, areVersions ? row.File!.VersionId() : ""))
            );
            found.AddRange(some.Zip(described).SelectMany(pair => pair.Second.Select(one => (pair.First, one))));
        }

        return found.ToLookup(
            one => one.Row,
            one => one.Element,
            (IEqualityComparer<KeyRow>)ReferenceEqualityComparer.Instance
        );
    }

    /// <summary>Looks up an object for a reading action. Returns null if it is gone or the caller is denied.</summary>
    public static async Task<FileRecord?> FindAsync(S3Call call, S3Action action, string version)
    {
        try
        {
            return (
                await FoundObject.FindAsync(call.For(action), call.Bucket, action.Key!, version, S3Right.READ)
            ).File;
        }
        catch (Exception failure)
            when ((failure is EosException refusal ? S3Error.From(refusal) : failure)
                    is S3Error { Status: 400 or 403 or 404 or 405 }
            )
        {
            return null;
        }
    }

    private static async Task<List<XElement>> DescribeAsync(S3Call call, string key, string version)
    {
        var reading = S3Action.OnObject("Get", key, version);
        if (await FindAsync(call, reading, version) is not { } file)
            return [];

        var headers = ObjectAttributes
            .UserMetadataOf(file)
            .Select(one => new XElement(XmlConvert.EncodeLocalName(one.Key), DavXml.Printable(one.Value)));
        List<XElement> elements = [new("UserMetadata", headers)];

        // Only a policy can treat tags differently from the object.
        var tagged =
            (call.Bucket.HasPolicy || call.IsNarrowed) && file.Attributes.ContainsKey(ObjectAttributes.Tags)
                ? await FindAsync(call, reading with { Name = $"{reading.Name}Tagging" }, version)
                : file;
        if (tagged?.Attributes.GetValueOrDefault(ObjectAttributes.Tags) is { } tags)
            elements.Add(new("UserTags", DavXml.Printable(tags)));
        return elements;
    }
}
