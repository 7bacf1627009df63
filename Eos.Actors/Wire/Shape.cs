using System.ComponentModel;

namespace Eos.Wire;

/// <summary>Defines a codec that writes and reads one type field by field. Its name is in the wire contract.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Shape<T>(string Name, Action<T, FieldWriter> Write, Func<FieldReader, T> Read)
{
    public byte[] Encode(T value)
    {
        var writer = FieldWriterCache.Rent();
        Write(value, writer);
        var bytes = writer.ToArray();
        FieldWriterCache.Return(writer);
        return bytes;
    }

    public T Decode(ReadOnlyMemory<byte> body) => FieldReader.Read(body, this);
}

/// <summary>Defines one row of the message table: a type's permanent manifest name and its codec.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Manifest(string Name, Type Type)
{
    public abstract byte[] Encode(object message);

    /// <summary>Appends only the message's fields to the writer.</summary>
    public abstract void Write(object message, FieldWriter writer);

    public abstract object Decode(ReadOnlyMemory<byte> body);

    /// <summary>Creates the manifest for <typeparamref name="T"/>.</summary>
    public static Manifest Create<T>(string name, Action<T, FieldWriter> write, Func<FieldReader, T> read)
        where T : class => new Typed<T>(new Shape<T>(name, write, read));

    private sealed record Typed<T>(Shape<T> Codec) : Manifest(Codec.Name, typeof(T))
        where T : class
    {
        public override byte[] Encode(object message) => Codec.Encode((T)message);

        public override void Write(object message, FieldWriter writer) => Codec.Write((T)message, writer);

        public override object Decode(ReadOnlyMemory<byte> body) => Codec.Decode(body);
    }
}
