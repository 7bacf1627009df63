using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Eos.Tests.Support;

/// <summary>A token issuer whose configuration and keys are served by a <see cref="WebServer"/> under a path.</summary>
internal sealed class MockIssuer
{
    private readonly WebServer _server;
    private readonly string _path;
    private ECDsa _key = null!;
    private int _keyNumber;

    public MockIssuer(WebServer server, string path)
    {
        _server = server;
        _path = path;
        server.Files[$"{path}/.well-known/openid-configuration"] = Json(new { issuer = Url, jwks_uri = $"{Url}/keys" });
        ChangeKey();
    }

    public string Url => _server.Url + _path;

    /// <summary>Replaces the signing key. The old key is no longer published.</summary>
    public void ChangeKey()
    {
        _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var point = _key.ExportParameters(includePrivateParameters: false).Q;
        var key = new
        {
            kty = "EC",
            crv = "P-256",
            kid = $"key{++_keyNumber}",
            x = Base64Url.EncodeToString(point.X),
            y = Base64Url.EncodeToString(point.Y),
        };
        _server.Files[$"{_path}/keys"] = Json(new { keys = new[] { key } });
    }

    /// <summary>Signs a WLCG profile token that is valid for an hour.</summary>
    /// <param name="changes">Claims to add or override; a null value removes the claim.</param>
    public string Sign(string scope, params (string Name, object? Value)[] changes)
    {
        var claims = new Dictionary<string, object?>
        {
            ["iss"] = Url,
            ["sub"] = "ann",
            ["aud"] = "https://wlcg.cern.ch/jwt/v1/any",
            ["exp"] = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds(),
            ["wlcg.ver"] = "1.0",
            ["scope"] = scope,
        };
        foreach (var (name, value) in changes)
            claims[name] = value;
        var head = Part(new { alg = "ES256", kid = $"key{_keyNumber}" });
        var signed = $"{head}.{Part(claims.Where(claim => claim.Value is not null).ToDictionary())}";
        var signature = _key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    public static string Part(object value) => Base64Url.EncodeToString(Json(value));

    private static byte[] Json(object value) => JsonSerializer.SerializeToUtf8Bytes(value);
}
