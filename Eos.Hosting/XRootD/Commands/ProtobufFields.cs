using System.Globalization;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Host.XRootD.Commands;

/// <summary>Reads a protobuf message by field number. Absent fields read as empty or false.</summary>
internal sealed class ProtobufFields(FieldReader reader)
{
    private static readonly Shape<ProtobufFields> Codec = new(
        "fields",
        (_, _) => { },
        r => new ProtobufFields(r.Copy())
    );

    /// <exception cref="EosException">EINVAL: the message is malformed.</exception>
    public static ProtobufFields Parse(ReadOnlyMemory<byte> message) => Checked(() => Codec.Decode(message));

    /// <exception cref="EosException">EINVAL: the field is not valid UTF-8.</exception>
    public string Text(int field) => Request.TextOf(reader.Bytes(field).Span);

    public bool Flag(int field) => reader.Flag(field);

    public ulong UInt(int field) => reader.UInt(field);

    /// <summary>Returns an integer field as decimal text, or an empty string if it is absent or 0.</summary>
    public string Number(int field) =>
        reader.UInt(field) is var number and > 0 ? ((long)number).ToString(CultureInfo.InvariantCulture) : "";

    public IEnumerable<string> Numbers(int field) =>
        Checked(() => reader.UInts(field)).Select(number => number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the value of a <c>fixed64</c> field.</summary>
    public ulong Fixed(int field) => reader.Bits(field);

    /// <summary>Returns a 32-bit <c>float</c> field as text.</summary>
    public string Fraction(int field) =>
        BitConverter.UInt32BitsToSingle((uint)reader.Bits(field)).ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns a nested message, or null if it is absent.</summary>
    public ProtobufFields? Nested(int field) => Checked(() => reader.OptionalPart(field, Codec));

    public IEnumerable<ProtobufFields> RepeatedNested(int field) => Checked(() => reader.Parts(field, Codec));

    private static T Checked<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException damage)
        {
            throw new EosException(
                Errno.Invalid,
                $"the command is not a valid protobuf message: {ErrorText.Of(damage)}"
            );
        }
    }
}
