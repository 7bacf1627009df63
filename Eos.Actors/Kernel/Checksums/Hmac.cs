using System.Security.Cryptography;

namespace Eos.Kernel;

/// <summary>
/// Computes HMACs with keys that are used for every request. OpenSSL takes longer to set up a key than to hash a short
/// message, so each thread caches its most recent keys.
/// </summary>
internal static class Hmac
{
    private const int CachedKeys = 16;

    [ThreadStatic]
    private static Queue<(int Code, byte[] Key, IncrementalHash Hash)>? _recent;

    public static byte[] Sha256(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message)
    {
        var hash = HashFor(key);
        hash.AppendData(message);
        return hash.GetHashAndReset();
    }

    private static IncrementalHash HashFor(ReadOnlySpan<byte> key)
    {
        var recent = _recent ??= new(CachedKeys);
        // The randomly seeded hash code is compared first, so timing reveals nothing about other keys.
        var hasher = new HashCode();
        hasher.AddBytes(key);
        var code = hasher.ToHashCode();
        foreach (var known in recent)
            if (known.Code == code && key.SequenceEqual(known.Key))
                return known.Hash;

        if (recent.Count == CachedKeys)
            recent.Dequeue().Hash.Dispose();
        var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        recent.Enqueue((code, key.ToArray(), hash));
        return hash;
    }
}
