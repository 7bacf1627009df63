using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>A bearer token or a grid proxy.</summary>
/// <param name="Text">The token, or the proxy's certificates and key in PEM. Empty if the file is unreadable.</param>
/// <param name="Path">The file in which a renewed credential appears, or empty if it came from a variable.</param>
internal sealed record GridCredential(bool IsProxy, string Text, string Path)
{
    /// <summary>The variable that gives a discovered credential precedence over the caller's other identity.</summary>
    public const string PreferenceVariable = "EOS_GRID_LOGIN";

    private const int MaxTokenLength = 16 << 10;

    /// <summary>Whether this is a token that Eos itself has issued, such as a macaroon. Requests carry those.</summary>
    public bool IsEosToken => !IsProxy && !LooksLikeJwt(Text);

    /// <summary>Checks whether text starts like a JSON Web Token, with <c>{"</c> in base64.</summary>
    public static bool LooksLikeJwt(string text) =>
        text.StartsWith("ey", StringComparison.Ordinal) && text.Contains('.');

    /// <summary>Checks whether a variable names a credential, which then must not be passed over.</summary>
    public static bool IsNamed(Func<string, string?> variable) => FindNamed(variable, _ => null) is not null;

    /// <summary>
    /// Returns only the first credential that a variable names, even if it is unreadable. Without one, returns the
    /// token and then the proxy in the default files, if any.
    /// </summary>
    /// <param name="variable">Returns the value of an environment variable, or null if it is unset or empty.</param>
    /// <param name="read">Returns the contents of a file, or null if it is missing or must not be used.</param>
    public static List<GridCredential> Discover(Func<string, string?> variable, uint uid, Func<string, byte[]?> read)
    {
        if (FindNamed(variable, read) is { } named)
            return [named];

        var token = variable("XDG_RUNTIME_DIR") is { } folder
            ? Read(isProxy: false, $"{folder}/bt_u{uid}", read)
            : null;
        GridCredential?[] found =
        [
            token ?? Read(isProxy: false, $"/tmp/bt_u{uid}", read),
            Read(isProxy: true, $"/tmp/x509up_u{uid}", read),
        ];
        return [.. found.OfType<GridCredential>()];
    }

    /// <summary>Reads the file again. Returns null unless it holds another credential now.</summary>
    public GridCredential? ReadRenewed(Func<string, byte[]?> read) =>
        Path.Length > 0 && Read(IsProxy, Path, read) is { } current && current != this ? current : null;

    /// <summary>Creates a link that presents this credential.</summary>
    /// <exception cref="EosException">EACCES: it is unreadable or malformed, or is an expired proxy.</exception>
    public GatewayLink Connect(IReadOnlyList<Uri> nodes, X509Certificate2? authority, Action<string>? notices)
    {
        if (Text.Length == 0)
            throw Rejected("the file is missing, empty or unreadable, or is not a regular file of this user");
        if (!IsProxy && (Text.Length > MaxTokenLength || Text.AsSpan().ContainsAnyExceptInRange('!', '~')))
            throw Rejected("the token is too long, or contains spaces or characters that are not ASCII");

        var token = IsProxy || IsEosToken ? null : Text;
        try
        {
            return HttpLink.ForGrid(nodes, IsProxy ? LoadProxy() : [], token, authority, notices);
        }
        catch (Exception malformed) when (malformed is CryptographicException or ArgumentException)
        {
            throw Rejected($"a proxy must be a chain and an unencrypted key in PEM: {ErrorText.Of(malformed)}");
        }
    }

    /// <summary>Names the credential without revealing it.</summary>
    public override string ToString() =>
        $"the {(IsProxy ? "proxy" : "token")} in {(Path.Length > 0 ? Path : "the environment")}";

    private static GridCredential? FindNamed(Func<string, string?> variable, Func<string, byte[]?> read)
    {
        return From(isProxy: false, variable("BEARER_TOKEN"), "")
            ?? InFile(isProxy: false, variable("BEARER_TOKEN_FILE"))
            ?? InFile(isProxy: true, variable("X509_USER_PROXY"));

        GridCredential? InFile(bool isProxy, string? path) =>
            path is null ? null : Read(isProxy, path, read) ?? new GridCredential(isProxy, "", path);
    }

    private static GridCredential? Read(bool isProxy, string path, Func<string, byte[]?> read) =>
        read(path) is { } bytes ? From(isProxy, Encoding.UTF8.GetString(bytes), path) : null;

    private static GridCredential? From(bool isProxy, string? text, string path) =>
        string.IsNullOrWhiteSpace(text) ? null : new GridCredential(isProxy, text.Trim(), path);

    private static EosException Rejected(string text) => new(Errno.AccessDenied, text) { RejectsCredentials = true };

    private X509Certificate2Collection LoadProxy()
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(Text);
        var proxy = X509Certificate2.CreateFromPem(Text, Text);
        return new DateTimeOffset(proxy.NotAfter) > SystemClock.Instance.Now.ToDateTimeOffset()
            ? [proxy, .. all.Skip(1)]
            : throw Rejected("the proxy has expired");
    }
}
