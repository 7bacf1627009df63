using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Specifies the type of an XRootD query request.</summary>
internal enum QueryType
{
    Statistics = 1,
    Prepare = 2,
    Checksum = 3,
    Attributes = 4,
    Space = 5,
    Configuration = 7,

    /// <summary>An EOS-specific query about a path (<c>mgm.pcmd</c>).</summary>
    Opaque = 16,
    OpaqueFile = 32,
}

/// <summary>Builds the responses to configuration and statistics queries.</summary>
internal static class ServerResponses
{
    /// <summary>Returns one line per requested key. As in XRootD, an unknown key is echoed.</summary>
    public static Reply Configuration(string text, string role, bool hasCopies)
    {
        var lines = text.Split([' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .Select(text => ValueOf(text, role, hasCopies) + "\n");
        return Reply.Ok(System.Text.Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    /// <summary>
    /// Returns only XRootD's statistics header, which monitors use as a liveness check. Metrics are at <c>/metrics</c>.
    /// </summary>
    public static Reply Statistics((string Host, int Port) here) =>
        Reply.Text(
            $"<statistics tod=\"{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}\" ver=\"eos-{NodeVersion.Server}\" "
                + $"src=\"{RootHost.Format(here)}\" pgm=\"eos\" pid=\"{Environment.ProcessId}\"></statistics>"
        );

    private static string ValueOf(string text, string role, bool hasCopies) =>
        text switch
        {
            "bind_max" => "15",
            "chksum" => RootChecksumNames.Offered,
            "fattr" => "248 65536",
            "pio_max" => "5",
            "readv_ior_max" => $"{FileRange.MaxBytes}",
            "readv_iov_max" => $"{FileRange.MaxRanges}",
            "role" => role,
            "tpc" when hasCopies => "1",
            "version" => $"eos-{NodeVersion.Server}",
            _ => text,
        };
}

/// <summary>Maps checksum types to and from their XRootD names, some of which differ from EOS's.</summary>
internal static class RootChecksumNames
{
    /// <summary>The checksum types that both Eos and XRootD clients support, in order of preference.</summary>
    public const string Offered = "0:adler32,1:crc32c,2:md5";

    /// <summary>Returns the checksum type with the given name, or null if Eos does not support it.</summary>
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
