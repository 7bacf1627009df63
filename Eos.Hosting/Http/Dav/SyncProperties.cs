using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Builds the WebDAV properties by which Nextcloud's desktop client finds changes.</summary>
internal static class SyncProperties
{
    /// <summary>The checksum types that the client can compute, and its names for them.</summary>
    public static readonly Dictionary<ChecksumType, string> ChecksumNames = new()
    {
        [ChecksumType.Adler32] = "Adler32",
        [ChecksumType.Md5] = "MD5",
        [ChecksumType.Sha1] = "SHA1",
        [ChecksumType.Sha256] = "SHA256",
    };

    public static XNamespace OwnCloud => "http://owncloud.org/ns";

    /// <summary>Checks for a property of the sync protocol, which is never read from attributes.</summary>
    public static bool IsLive(XName name) =>
        name.Namespace == OwnCloud || name.NamespaceName == "http://nextcloud.org/ns";

    /// <summary>
    /// Checks for the properties of a sync's first listing. Virtual files on a Mac ask for the fingerprint in every
    /// listing, but never for <c>dDC</c>.
    /// </summary>
    public static bool BeginSync(List<XName> names) =>
        names.Contains(OwnCloud + "data-fingerprint") && names.Contains(OwnCloud + "dDC");

    /// <summary>Symbolic links are left out, because a change of their target changes no tag above them.</summary>
    public static bool IsSynced(Entry entry) =>
        entry.Kind != EntryKind.Link && entry.Sync!.Rights.HasFlag(SyncRights.Read);

    /// <summary>Returns the properties of the entry at a URL path, or none for other clients.</summary>
    public static IEnumerable<XElement> Of(NamespaceCall call, string url, Entry entry)
    {
        if (entry.Sync is not { } state)
            yield break;

        var name = DavTopFolder.NameOf(url);
        var isInItem = new LaptopPath(name).Parent.IsInItem;
        yield return new(OwnCloud + "id", entry.Id == 0 ? $"0-{MirrorKeys.Digest(name)}" : IdOf(entry));
        yield return new(OwnCloud + "permissions", PermissionsOf(name, entry.Kind, state.Rights, isInItem));
        yield return new(OwnCloud + "data-fingerprint", call.Top!.Epoch + call.Device?.FingerprintSalt);
        yield return new(DavXml.Dav + "getlastmodified", SyncLimits.DateOf(entry.Attributes.Times.Modified.Seconds));
        if (entry.Kind == EntryKind.Directory)
            yield return new(DavXml.Dav + "getetag", $"\"{state.Tag}\"");
        else if (Format(entry.Checksum) is { } checksum)
            yield return new(OwnCloud + "checksums", new XElement(OwnCloud + "checksum", checksum));
    }

    /// <summary>Returns an id that stays the same when the entry is renamed, or saved by a sync client.</summary>
    public static string IdOf(Entry entry) =>
        entry switch
        {
            { Kind: EntryKind.Directory } => $"{entry.Id}",
            { Sync.Id: { Value: > 0 } saved } => $"{saved.Inode}",
            { Origin: { Value: > 0 } origin } => $"{origin.Inode}",
            _ => $"{new FileId(entry.Id).Inode}",
        };

    /// <summary>Returns a checksum as the client prints it, or null if the client does not know its type.</summary>
    public static string? Format(Checksum checksum)
    {
        if (checksum.Hex.Length == 0 || !ChecksumNames.TryGetValue(checksum.Type, out var name))
            return null;

        // The client compares texts, and prints this type as a number.
        var isNumber = checksum.Type == ChecksumType.Adler32;
        return $"{name}:{(isNumber ? checksum.Hex.TrimStart('0').PadLeft(1, '0') : checksum.Hex)}";
    }

    /// <param name="isInItem">False for the names of the top folder itself, which cannot be removed or renamed.</param>
    /// <remarks>
    /// Everything allows new entries, because older clients delete a local file that they may not upload, also in a
    /// folder that a file has replaced. If the upload fails instead, they keep the file and show the error.
    /// </remarks>
    private static string PermissionsOf(string name, EntryKind kind, SyncRights rights, bool isInItem) =>
        string.Concat(
            name.StartsWith($"{TopFolder.Shared}/", StringComparison.Ordinal) ? "S" : "",
            rights.HasFlag(SyncRights.Read) ? "G" : "",
            isInItem && rights.HasFlag(SyncRights.Delete) ? "D" : "",
            isInItem && rights.HasFlag(SyncRights.Move) ? "NV" : "",
            "CK",
            kind != EntryKind.Directory && rights.HasFlag(SyncRights.Write) ? "W" : ""
        );
}
