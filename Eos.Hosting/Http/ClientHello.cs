using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Eos.Host.Http;

/// <summary>The parts of a client's first TLS message that select the server's options (RFC 8446, 4.1.2).</summary>
/// <param name="ServerName">The requested host name, or empty if the client has sent none.</param>
/// <param name="MayResume">Whether the client may be offering to resume an earlier session.</param>
internal sealed record ClientHello(string ServerName, bool MayResume)
{
    private const int RecordHeaderBytes = 5;
    private const int VersionAndRandomBytes = 34;
    private const int Tls13 = 0x0304;

    private const int ServerNameExtension = 0;
    private const int SessionTicketExtension = 35;
    private const int PreSharedKeyExtension = 41;
    private const int SupportedVersionsExtension = 43;

    /// <summary>Stands for a message that is malformed or spans several records.</summary>
    public static ClientHello Unreadable { get; } = new("", MayResume: true);

    /// <summary>Parses the first record of a connection. The TLS library still validates it.</summary>
    public static ClientHello Parse(ReadOnlySequence<byte> record)
    {
        try
        {
            var fields = new Fields(record.IsSingleSegment ? record.FirstSpan : record.ToArray());
            fields.Skip(RecordHeaderBytes + 1);
            return ParseBody(fields.ReadVector(3));
        }
        catch (ArgumentOutOfRangeException)
        {
            return Unreadable;
        }
    }

    private static ClientHello ParseBody(Fields body)
    {
        body.Skip(VersionAndRandomBytes);
        var hasSessionId = !body.ReadVector(1).Rest.IsEmpty;
        body.ReadVector(2); // The cipher suites.
        body.ReadVector(1); // The compression methods.

        var name = "";
        var hasTicket = false;
        var hasTls13 = false;
        for (var extensions = body.ReadVector(2); !extensions.Rest.IsEmpty; )
        {
            var type = extensions.ReadUInt16();
            var data = extensions.ReadVector(2);
            if (type == ServerNameExtension)
                name = ParseName(data.ReadVector(2));
            else if (type == SupportedVersionsExtension)
                hasTls13 = HasTls13(data.ReadVector(1));
            else if (type is SessionTicketExtension or PreSharedKeyExtension)
                hasTicket |= !data.Rest.IsEmpty;
        }

        // In TLS 1.3, the session id is a random value that only keeps middleboxes working.
        return new(name, hasTicket || (hasSessionId && !hasTls13));
    }

    private static string ParseName(Fields names)
    {
        names.Skip(1); // The only type of name is a host name.
        var name = Encoding.UTF8.GetString(names.ReadVector(2).Rest);
        try
        {
            return new IdnMapping { AllowUnassigned = true }.GetUnicode(name); // As SslStream does on the other ports.
        }
        catch (ArgumentException)
        {
            return name;
        }
    }

    private static bool HasTls13(Fields versions)
    {
        while (!versions.Rest.IsEmpty)
            if (versions.ReadUInt16() == Tls13)
                return true;
        return false;
    }

    /// <summary>Reads fields in order. Throws <see cref="ArgumentOutOfRangeException"/> at the end.</summary>
    private ref struct Fields(ReadOnlySpan<byte> bytes)
    {
        public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

        public void Skip(int count) => Rest = Rest[count..];

        public int ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

        /// <summary>Reads a field that starts with its length.</summary>
        public Fields ReadVector(int lengthBytes)
        {
            var length = 0;
            foreach (var part in Take(lengthBytes))
                length = (length << 8) | part;
            return new(Take(length));
        }

        private ReadOnlySpan<byte> Take(int count)
        {
            var taken = Rest[..count];
            Skip(count);
            return taken;
        }
    }
}
