using System.Security.Cryptography;

namespace Eos.Host.Http;

/// <summary>Verifies the chunk signatures of a body; each is chained to the previous one.</summary>
internal sealed class ChunkSigner(SignatureV4 seed, string secret, bool signsTrailers) : IDisposable
{
    private static readonly string EmptyHash = SignatureV4.Hash("");

    private readonly byte[] _key = seed.KeyOf(secret);
    private readonly IncrementalHash _chunk = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private string _last = seed.Value;

    /// <summary>Creates a verifier, or returns null if the chunks are not signed.</summary>
    /// <param name="kind">The value of <c>x-amz-content-sha256</c>.</param>
    public static ChunkSigner? For(string kind, Signer? signer) =>
        kind switch
        {
            "STREAMING-UNSIGNED-PAYLOAD-TRAILER" => null,
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" or "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" => signer
                is { Seed: { } first }
                ? new(first, signer.Key.Secret, kind.EndsWith("-TRAILER", StringComparison.Ordinal))
                : throw S3Error.Request("signed chunks require signature version 4"),
            _ => throw S3Error.NotImplemented(kind),
        };

    public void Append(ReadOnlySpan<byte> bytes) => _chunk.AppendData(bytes);

    public void CheckChunk(string signature) =>
        Check("PAYLOAD", $"{EmptyHash}\n{Convert.ToHexStringLower(_chunk.GetHashAndReset())}", signature);

    public void CheckTrailers(IReadOnlyDictionary<string, string> trailers, string signature)
    {
        if (signsTrailers || trailers.Count > 0)
            Check(
                "TRAILER",
                SignatureV4.Hash(string.Concat(trailers.Select(one => $"{one.Key}:{one.Value}\n"))),
                signature
            );
    }

    public void Dispose() => _chunk.Dispose();

    private void Check(string kind, string hashes, string signature)
    {
        _last = SignatureV4.Sign(_key, $"{SignatureV4.Algorithm}-{kind}\n{seed.Time}\n{seed.Scope}\n{_last}\n{hashes}");
        if (!Signer.AreEqual(_last, signature))
            throw S3Error.Mismatch();
    }
}
