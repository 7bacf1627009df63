using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Builds the paths of a mount's files, which are listed in docs/internals/stored-data.md.</summary>
internal sealed class FolderPaths(string root)
{
    public const string PartSuffix = ".part",
        PagesSuffix = ".pages",
        ReservationSuffix = ".room",
        RecordSuffix = ".rec",
        NewSuffix = StableStorage.NewSuffix;
    private const ulong FilesPerFolder = 10_000;

    public string ProgressFolder => Path.Combine(root, ".eosuploads");

    public string OrphansFolder => Path.Combine(root, ".eosorphans");

    public static ulong FolderNumberOf(FileId file) => file.Value / FilesPerFolder;

    /// <summary>Parses a name of the form <c>&lt;fid&gt;.&lt;client&gt;-&lt;n&gt;.part</c>.</summary>
    public static bool TryParsePart(string name, out FstProtocol.Held held)
    {
        held = default;
        if (
            name.Split('.') is not [{ Length: >= 8 } fid, var middle, "part"]
            || !ulong.TryParse(fid, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var file)
            || !OpenId.TryParse(middle.Replace('-', '/'), out var open)
        )
            return false;
        held = new FstProtocol.Held(new FileId(file), open);
        return true;
    }

    public string Folder(ulong number) => Path.Combine(root, number.ToString("x8", CultureInfo.InvariantCulture));

    public string FolderOf(FileId file) => Folder(FolderNumberOf(file));

    public string PathOf(FileId file) => Path.Combine(FolderOf(file), file.ToString());

    public string PagesPath(FileId file) => PathOf(file) + PagesSuffix;

    public string RecordPath(FileId file) => PathOf(file) + RecordSuffix;

    public string RecordPath(FileId file, OpenId open) => OpenPath(file, open) + RecordSuffix;

    public string PartPath(FileId file, OpenId open) => OpenPath(file, open) + PartSuffix;

    public string ReservationPath(FileId file, OpenId open) => OpenPath(file, open) + ReservationSuffix;

    public string ProgressPath(FileId file, OpenId open) =>
        Path.Combine(ProgressFolder, Path.GetFileName(PartPath(file, open)));

    /// <summary>Returns an open's files in deletion order: a lone record would describe the replica.</summary>
    public string[] FilesOf(FileId file, OpenId open) =>
        [RecordPath(file, open), RecordPath(file, open) + NewSuffix, ReservationPath(file, open), PartPath(file, open)];

    private string OpenPath(FileId file, OpenId open) =>
        string.Create(CultureInfo.InvariantCulture, $"{PathOf(file)}.{open.Op.Client:n}-{open.Op.Number}");
}
