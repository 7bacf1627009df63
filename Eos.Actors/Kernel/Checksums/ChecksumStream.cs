using System.Buffers.Binary;
using System.ComponentModel;
using System.Globalization;
using System.IO.Hashing;
using System.Security.Cryptography;
using Blake3;

namespace Eos.Kernel;

/// <summary>Computes a checksum incrementally. The result does not depend on how the input is split.</summary>
/// <remarks>
/// This class is not thread-safe. Create one instance per stream with <see cref="Create(ChecksumType)"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class ChecksumStream(ChecksumType type) : IDisposable
{
    /// <summary>SHA-512, which is used only in HTTP digests. No layout uses it, so it is not in the enum.</summary>
    public const ChecksumType Sha512 = (ChecksumType)512;

    /// <summary>CRC-64/NVME, which is used only for S3 objects.</summary>
    internal const ChecksumType Crc64Nvme = (ChecksumType)513;

    public ChecksumType Type { get; } = type;

    public abstract void Append(ReadOnlySpan<byte> bytes);

    internal void AppendZeros(long count)
    {
        ReadOnlySpan<byte> zeros = stackalloc byte[16 << 10];
        for (; count > 0 && Type != ChecksumType.None; count -= zeros.Length)
            Append(zeros[..(int)Math.Min(count, zeros.Length)]);
    }

    /// <summary>Ends the computation and returns the checksum, most significant byte first.</summary>
    public abstract byte[] Finish();

    /// <summary>Ends the computation and returns a <see cref="Checksum"/>.</summary>
    public Checksum FinishValue() => new(Type, Convert.ToHexStringLower(Finish()));

    /// <summary>Ends the computation and returns a checksum of at most eight bytes as a number.</summary>
    public ulong FinishNumber() => Finish().Aggregate(0ul, (number, next) => number << 8 | next);

    /// <summary>Creates a checksum from its numeric value.</summary>
    public static Checksum FromNumber(ChecksumType type, ulong value) =>
        new(type, value.ToString("x16", CultureInfo.InvariantCulture)[^(2 * SizeOf(type))..]);

    /// <summary>Starts a new computation.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The type is not supported.</exception>
    public static ChecksumStream Create(ChecksumType type) =>
        type switch
        {
            ChecksumType.None => new NoChecksum(),
            ChecksumType.Adler32 => Sum(type, new Adler32(), sum => sum.GetCurrentHashAsUInt32()),
            ChecksumType.Crc32 => Sum(type, new Crc32(), sum => sum.GetCurrentHashAsUInt32()),
            ChecksumType.Crc32C => Sum(type, new Crc32(Crc32ParameterSet.Crc32C), sum => sum.GetCurrentHashAsUInt32()),
            ChecksumType.Crc64 => Sum(type, new Crc64(), sum => sum.GetCurrentHashAsUInt64()),
            Crc64Nvme => Sum(type, new Crc64(Crc64ParameterSet.Nvme), sum => sum.GetCurrentHashAsUInt64()),
            ChecksumType.XxHash64 => Sum(type, new XxHash64(), sum => sum.GetCurrentHashAsUInt64()),
            ChecksumType.Blake3 => new Blake3Stream(),
            ChecksumType.Md5 => new Digest(type, HashAlgorithmName.MD5),
            ChecksumType.Sha1 => new Digest(type, HashAlgorithmName.SHA1),
            ChecksumType.Sha256 => new Digest(type, HashAlgorithmName.SHA256),
            Sha512 => new Digest(type, HashAlgorithmName.SHA512),
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "unsupported checksum type"),
        };

    /// <summary>Checks whether the type is supported for files. All but hwh64 are.</summary>
    public static bool Knows(ChecksumType type) => type is >= ChecksumType.None and <= ChecksumType.Blake3;

    /// <summary>Computes the checksum of a buffer.</summary>
    public static Checksum Compute(ChecksumType type, ReadOnlySpan<byte> bytes)
    {
        using var sum = Create(type);
        sum.Append(bytes);
        return sum.FinishValue();
    }

    /// <summary>Computes a checksum of at most eight bytes and returns it as a number.</summary>
    public static ulong ComputeNumber(ChecksumType type, ReadOnlySpan<byte> bytes)
    {
        using var sum = Create(type);
        sum.Append(bytes);
        return sum.FinishNumber();
    }

    /// <summary>Returns the length of a checksum, in bytes.</summary>
    public static int SizeOf(ChecksumType type) =>
        type switch
        {
            ChecksumType.None => 0,
            ChecksumType.Adler32 or ChecksumType.Crc32 or ChecksumType.Crc32C => 4,
            ChecksumType.Crc64 or ChecksumType.XxHash64 or Crc64Nvme => 8,
            ChecksumType.Md5 => 16,
            ChecksumType.Sha1 => 20,
            ChecksumType.Sha256 or ChecksumType.Blake3 => 32,
            Sha512 => 64,
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "unsupported checksum type"),
        };

    /// <inheritdoc />
    public virtual void Dispose() => GC.SuppressFinalize(this);

    private static NumericHashStream<T> Sum<T>(ChecksumType type, T sum, Func<T, ulong> value)
        where T : NonCryptographicHashAlgorithm => new(type, sum, value);

    private sealed class NoChecksum() : ChecksumStream(ChecksumType.None)
    {
        public override void Append(ReadOnlySpan<byte> bytes) { }

        public override byte[] Finish() => [];
    }

    /// <summary>Adapts a non-cryptographic hash. Uses the numeric value, as byte order varies by algorithm.</summary>
    private sealed class NumericHashStream<T>(ChecksumType type, T sum, Func<T, ulong> value) : ChecksumStream(type)
        where T : NonCryptographicHashAlgorithm
    {
        public override void Append(ReadOnlySpan<byte> bytes) => sum.Append(bytes);

        public override byte[] Finish()
        {
            var bytes = new byte[8];
            BinaryPrimitives.WriteUInt64BigEndian(bytes, value(sum));
            return bytes[^SizeOf(Type)..];
        }
    }

    private sealed class Blake3Stream() : ChecksumStream(ChecksumType.Blake3)
    {
        private readonly Hasher _hash = Hasher.New();

        public override void Append(ReadOnlySpan<byte> bytes) => _hash.Update(bytes);

        public override byte[] Finish()
        {
            var value = new byte[SizeOf(Type)];
            _hash.Finalize(value.AsSpan());
            return value;
        }

        public override void Dispose()
        {
            _hash.Dispose();
            base.Dispose();
        }
    }

    private sealed class Digest(ChecksumType type, HashAlgorithmName name) : ChecksumStream(type)
    {
        private readonly IncrementalHash _hash = IncrementalHash.CreateHash(name);

        public override void Append(ReadOnlySpan<byte> bytes) => _hash.AppendData(bytes);

        public override byte[] Finish() => _hash.GetHashAndReset();

        public override void Dispose()
        {
            _hash.Dispose();
            base.Dispose();
        }
    }
}
