using Google.Protobuf;

namespace Eos.Tests.Support;

/// <summary>Builds protobuf messages from field numbers, as EOS programs send them.</summary>
internal static class ProtobufMessage
{
    /// <param name="fields">Bytes are a message, lists are packed, long is fixed64, float is fixed32.</param>
    public static byte[] Write(params (int Number, object Value)[] fields)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
            foreach (var (number, value) in fields)
                Write(output, number, value);
        return bytes.ToArray();
    }

    /// <summary>Returns the query parameter in which a client sends the message.</summary>
    public static string Query(params (int Number, object Value)[] fields) =>
        $"mgm.cmd.proto={Convert.ToBase64String(Write(fields))}";

    private static void Write(CodedOutputStream output, int number, object value)
    {
        switch (value)
        {
            case bool flag:
                output.WriteTag(number, WireFormat.WireType.Varint);
                output.WriteBool(flag);
                break;
            case int small:
                output.WriteTag(number, WireFormat.WireType.Varint);
                output.WriteInt64(small);
                break;
            case long large:
                output.WriteTag(number, WireFormat.WireType.Fixed64);
                output.WriteFixed64((ulong)large);
                break;
            case float fraction:
                output.WriteTag(number, WireFormat.WireType.Fixed32);
                output.WriteFloat(fraction);
                break;
            case string text:
                output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                output.WriteString(text);
                break;
            case byte[] message:
                output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(ByteString.CopyFrom(message));
                break;
            case int[] list:
                output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                output.WriteLength(list.Sum(item => CodedOutputStream.ComputeInt64Size(item)));
                foreach (var item in list)
                    output.WriteInt64(item);
                break;
            default:
                throw new ArgumentException($"no field is a {value.GetType().Name}");
        }
    }
}
