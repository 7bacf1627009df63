namespace Eos.Kernel;

/// <summary>Generates the static <c>Codec</c> of a partial record that is stored or nested in messages.</summary>
/// <param name="name">The codec's name in the wire contract.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
internal sealed class WireAttribute(string name) : Attribute
{
    public string Name => name;
}

/// <summary>
/// Generates the static <c>Manifest</c> of a partial record, and adds it to the generated <c>Manifests</c> of the
/// class that contains the record.
/// </summary>
/// <param name="name">The manifest's name, which is sent and stored, and so never changes.</param>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class MessageAttribute(string name) : Attribute
{
    public string Name => name;
}

/// <summary>
/// Gives a member of a <c>[Wire]</c> or <c>[Message]</c> record its field number, which is never reused. On a property
/// of an interface, it applies to every record that implements the property without a number of its own. A computed
/// property with a number is written, but not read.
/// </summary>
/// <param name="numbers">
/// One number, or one for each member of the value, whose members are then fields of this record. A type with one
/// member and no codec, such as <see cref="FileId"/>, is encoded as that member.
/// </param>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property)]
internal sealed class FieldAttribute(params int[] numbers) : Attribute
{
    public int[] Numbers => numbers;

    /// <summary>
    /// The <c>nameof</c> a hand-written codec for the value or its elements, or of two static methods with one name:
    /// <c>void M(FieldWriter w, int field, T value)</c> and <c>T M(FieldReader r, int field)</c>. They take one
    /// <c>int</c> for each number.
    /// </summary>
    public string? As { get; init; }

    /// <summary>Whether an integer has zigzag encoding. By default, only a <c>long</c> has.</summary>
    public bool Signed { get; init; }

    /// <summary>Whether an <c>int</c> or enum is read as a <c>uint</c>, so that larger values are errors.</summary>
    public bool Is32Bit { get; init; }

    /// <summary>
    /// The field that is written directly before this one. It keeps the bytes of released codecs that did not write in
    /// the order of the numbers, and a new field does not need it.
    /// </summary>
    public int After { get; init; }
}
