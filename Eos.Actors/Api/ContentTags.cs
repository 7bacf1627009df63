using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Identifies a file's contents, which an update in place changes while the id stays the same.</summary>
internal static class ContentTags
{
    public static string Of(Entry file) => Of(file.Size, file.Checksum, file.Attributes.Times.Modified);

    /// <summary>Checks whether a file has the tag. The empty tag matches every file, and a link every tag.</summary>
    public static bool Matches(string tag, FileRecord file) =>
        tag.Length == 0 || file.IsLink || tag == Of(file.Content.Size, file.Content.Checksum, file.Times.Modified);

    private static string Of(ulong size, Checksum checksum, Instant modified) => $"{size}:{checksum.Hex}:{modified}";
}
