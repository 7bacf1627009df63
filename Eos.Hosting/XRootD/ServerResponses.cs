using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>What a query is about.</summary>
internal enum QueryType
{
    Statistics = 1,
    Prepare = 2,
    Checksum = 3,
    Attributes = 4,
    Space = 5,
    Configuration = 7,

    /// <summary>EOS's own questions about a path: `mgm.pcmd`.</summary>
    Opaque = 16,
    OpaqueFile = 32,
}

/// <summary>Answers `query config`: what a server can do, word by word.</summary>
internal static class ServerResponses
{
    /// <summary>One line for each word; a word that has no value is its own.</summary>
    public static Reply Answer(string text, string role)
    {
        var lines = text.Split([' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .Select(text => ValueOf(text, role) + "\n");
        return Reply.Ok(System.Text.Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    /// <summary>
    /// The head of XRootD's statistics, by which monitors know that a server runs; figures are at `/metrics`.
    /// </summary>
    public static Reply Statistics((string Host, int Port) here) =>
        Reply.Text(
            $"<statistics tod=\"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}\" ver=\"eos-{NodeVersion.Server}\" "
                + $"src=\"{RootHost.Write(here)}\" pgm=\"eos\" pid=\"{Environment.ProcessId}\"></statistics>"
        );

    private static string ValueOf(string text, string role) =>
        text switch
        {
            "bind_max" => "15",
            "chksum" => RootChecksumNames.Offered,
            "fattr" => "248 65536",
            "pio_max" => "5",
            "readv_ior_max" => $"{FileRange.MaxBytes}",
            "readv_iov_max" => $"{FileRange.Max}",
            "role" => role,
            "tpc" => "1",
            "version" => $"eos-{NodeVersion.Server}",
            _ => text,
        };
}

/// <summary>XRootD's names of checksums, where EOS has others.</summary>
internal static class RootChecksumNames
{
    /// <summary>What both Eos and XRootD's clients compute, the preferred type first.</summary>
    public const string Offered = "0:adler32,1:crc32c,2:md5";

    /// <summary>Null: Eos does not compute it.</summary>
    public static ChecksumType? Parse(string name)
    {
        var isNamed = ChecksumNames.TryParse(name, out var type);
        return isNamed && type != ChecksumType.None && ChecksumStream.Knows(type) ? type : null;
    }

    public static string NameOf(ChecksumType type) =>
        type switch
        {
            ChecksumType.Adler32 => "adler32",
            ChecksumType.Sha1 => "sha1",
            _ => type.Name(),
        };
}
