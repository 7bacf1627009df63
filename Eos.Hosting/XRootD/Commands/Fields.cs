using System.Globalization;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Host.XRootD.Commands;

/// <summary>A message of protobuf by the numbers of its fields; what is absent is empty or false.</summary>
internal sealed class Fields(FieldReader reader)
{
    private static readonly Shape<Fields> Codec = new("fields", (_, _) => { }, r => new Fields(r.Copy()));

    /// <exception cref="EosException">EINVAL</exception>
    public static Fields Parse(ReadOnlyMemory<byte> message) => Checked(() => Codec.Decode(message));

    /// <exception cref="EosException">EINVAL: it is not UTF-8.</exception>
    public string Text(int field) => Request.TextOf(reader.Bytes(field).Span);

    public bool Flag(int field) => reader.Flag(field);

    public ulong UInt(int field) => reader.UInt(field);

    /// <summary>Decimal; empty: it is absent or 0, which are the same.</summary>
    public string Number(int field) =>
        reader.UInt(field) is var number and > 0 ? ((long)number).ToString(CultureInfo.InvariantCulture) : "";

    public IEnumerable<string> Numbers(int field) =>
        Checked(() => reader.UInts(field)).Select(number => number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Of a field with 64 bits.</summary>
    public ulong Fixed(int field) => reader.Bits(field);

    /// <summary>Of a field with 32 bits.</summary>
    public string Fraction(int field) =>
        BitConverter.UInt32BitsToSingle((uint)reader.Bits(field)).ToString(CultureInfo.InvariantCulture);

    /// <summary>A message within this one; null: it is absent.</summary>
    public Fields? Part(int field) => Checked(() => reader.OptionalPart(field, Codec));

    public IEnumerable<Fields> Parts(int field) => Checked(() => reader.Parts(field, Codec));

    private static T Checked<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException damage)
        {
            throw new EosException(Errno.Invalid, $"the command is no whole message: {damage.Message}");
        }
    }
}
