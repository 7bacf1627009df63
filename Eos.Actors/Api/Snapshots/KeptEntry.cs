using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Where a restore keeps an entry that it replaces or removes. The names are sent in responses.</summary>
internal enum KeptIn
{
    /// <summary>There is no such entry, or root has waived keeping it.</summary>
    None,

    Bin,

    /// <summary>The file becomes a file version or an S3 version.</summary>
    Version,

    /// <summary>The entry gets another name in its directory.</summary>
    Directory,

    /// <summary>The name is a hard link. The other names keep the data, and the last one goes to the bin.</summary>
    OtherNames,
}

/// <summary>An entry that a restore has replaced or removed.</summary>
/// <param name="Path">The entry's new path if it is still in its directory, or else empty.</param>
internal sealed record KeptEntry(KeptIn Where, string Path = "")
{
    public static readonly KeptEntry None = new(KeptIn.None);

    /// <summary>Completes the words "is kept".</summary>
    public string Description =>
        Where switch
        {
            KeptIn.Bin => "in the recycle bin",
            KeptIn.Version => "as a version",
            KeptIn.Directory => Path.Length > 0 ? $"as {Path}" : "under another name",
            KeptIn.OtherNames => "by the other hard links, or in the recycle bin if there are none",
            _ => "nowhere",
        };

    public static KeptEntry Parse(AdminRecord record) =>
        new(Enum.Parse<KeptIn>(record["kept"] ?? $"{KeptIn.None}"), record["keptas"] ?? "");

    public AdminRecord AddTo(AdminRecord record) => record.Add("kept", $"{Where}").Add("keptas", Path);
}
