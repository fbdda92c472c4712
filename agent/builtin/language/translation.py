"""Replaces the words of German, French and Spanish questions with English words.

The result shows what is asked, but it is not a real translation.

A glossary key that ends in `*` is a word prefix. The caller must keep names out of the text.
"""

from __future__ import annotations

import re
import unicodedata
from functools import cache

from interlock.agent.question.language import WORD_PATTERN, detect_language

_GERMAN_GLOSSARY = """
warum|wieso|weshalb|woran=why wann=when seit_wann|seit_wie_lange|wie_lange_schon=since_when wie_lange=how_long wer=who wem|wen=whom wie_viele|wieviele|wieviel|wie_viel=how_many
wie_oft=how_often wie=how was=what welche*=which wo=where worauf|auf_welchem_node|auf_welchem_knoten=on_which_node ist=is sind=are war=was läuft|laufen|laeuft=runs lief|gelaufen=ran
geht_nicht|gehen_nicht|geht_nix|tut_nicht|tut_nix|spinnt|klemmt=is_broken geht|gehen|funktioniert*=works kaputt=broken fehler*=errors fehlgeschlagen|schlug_fehl|gescheitert=failed
fällt_aus=fails ausfall=outage ausgefallen|down|weg=down abgestürzt=crashed stürzt_ab|stürzt=crashes startet_neu=restarts neu_starten|neustarten|neustart*=restart startet_nicht|startet=start
starten=start langsam*|lahm=slow grund=reason ursache=root_cause problem*=problem geändert|geaendert|verändert=changed änderung*|aenderung*=changes beheben|behebe|reparier*|fixen=fix
lösung=fix tun|machen=do mache_ich=do_i_do kann|können=can darf|dürfen=may soll*=should gefahrlos|ungefährlich=safe gefährlich=dangerous betroffen=affected auswirkung*=impact
hängen|hängt|steht=is_stuck kunden|kundinnen=customers nutzer*|benutzer*|anwender*=users gleiche*|selbe*=same schuld=fault verursacht=caused immer_noch|noch=still wieder|nochmal|erneut=again
vorbei|erledigt=over behoben=fixed protokoll*=logs ausgabe=output zeig*|gib=show einstellung*|konfigur*=settings eingestellt|gesetzt=set wert=value arbeitsspeicher|speicher=memory
festplatte|platte=disk verbrauch*=usage grenze=limit letzte_nacht|heute_nacht|heut_nacht=last_night gestern=yesterday heute=today morgen=tomorrow vorher|davor|zuvor=before letzte*=last
lauf=run geklappt|durchgelaufen=succeeded durch|fertig=finished ausgerollt|deployt|deployed=deployed raus|draußen|live=released neue*=new alte*=old version*=version
zuständig|verantwortlich|kümmert_sich|kümmern_sich=responsible gehört=owns besitzer=owner anrufen|wecken|kontakt*=call liste=list alle=all gibt_es=are_there alles_ok|alles_gut|alles_in_ordnung=is_everything_ok gut=ok
antwortet_nicht=does_not_answer antwort*=answer gratis|kostenlos=free
mails|e-mail*=mail warteschlange=queue anmelden|einloggen=login bild*=image suche=search datei*=file bericht*=report
sicherung*=backup knoten=node zurückrollen|zurücksetzen=roll_back löschen=delete skalieren=scale abschalten|stoppen=stop nicht|nix=not kein*=no ab=from automatisch=automatically wenn=when_if
stehen|steht=is für=for von=of heißt|heisst|bedeutet=means deployen=deploy heute_abend=tonight offen=open verloren=lost man=one
frei|freie|freien|freier=free gerade=now anruf|anrufe=calls schafft=handles kann_ich|können_wir|darf_ich|soll_ich|sollen_wir|dürfen_wir=can_i kurz=quickly jetzt=now datenbank*=database mehr=more weniger=less sonst|normalerweise|üblich=usual der|die|das|den|dem|des=the ein|eine|einen|einem|einer=a hat|haben=has hatte=had und=and oder=or mit=with wurde|wurden=was neugestartet|neu_gestartet=restarted
geplant=scheduled ablaufen|läuft_ab|abgelaufen=expired zertifikat*=certificate schlüssel*=key dienst*=service server=server benachrichtigung*=notification
übertragung*=transfer anmeldung*=login passwort*=password verbindung*=connection zugriff*=access zeitplan=schedule
schicht=shift verzögert|verzögerung*=delay spät|später=late absichtlich=on_purpose erreichbar=reachable erreichen=reach gelöscht=deleted angehalten|pausiert=suspended hochfahren=start eigentlich=
bereitschaft|rufbereitschaft=on_call voll=full leer=empty normal=ok rausgegangen|verschickt|versendet|versandt|abgeschickt|gesendet=sent
konto|konten=account überweisung*=transfer gerät*=device
befund*=result etikett*=label
"""
_FRENCH_GLOSSARY = """
est-ce_que|est-ce_qu'= pourquoi=why depuis_quand|depuis_combien_de_temps=since_when quand=when qui=who combien=how_many quel*=which où=where sur_quel_noeud=on_which_node comment=how que|quoi|qu'est-ce=what est=is
sont=are ne_marche_pas|marche_pas|ne_marche_plus|ne_fonctionne_pas|ne_répond_pas|marche_plus=is_broken marche*|fonctionn*=works tourne*=running cassé*=broken en_panne=down panne=outage
erreur*=errors échou*|échec*=failed plant*=crashes redémarr*|relanc*=restart démarr*=start lent*=slow raison=reason causé=caused problème*=problem changé|modifi*|modifié=changed changement*=changes
répar*|corrig*|résoudre|solution=fix faire=do puis-je|peut-on|on_peut|je_peux=can_i peux|peut=can dois=should risqu*=risk danger*=dangerous sûr|sans_danger=safe touché*|affect*=affected
dépend*=depends clients=customers utilisateurs=users même*=same faute=fault lié*=related encore|toujours=still à_nouveau|de_nouveau=again terminé|fini=over journaux=logs sortie=output
montre*|affiche*|donne*=show configur*|réglage*|paramètre*=settings réglé=set valeur=value mémoire=memory consomm*=usage limite=limit cette_nuit=last_night hier=yesterday aujourd'hui=today
avant=before dernièr*|dernier*=last exécut*=run déploy*|déploiement=deployed en_ligne=released responsable|propriétaire=responsible appeler|contacter|réveiller=call équipe=team liste=list
tous|toutes|tout=all gratuit*=free file_d'attente=queue recherche=search fichier*=file
nouvelle|nouveau=new supprimer=delete arrêter=stop pas=not tout_va_bien|ça_va=is_everything_ok a_marché|ont_marché|s'est_bien_passé=did_it_succeed perdu*=lost tâche*=task
courriel*=mail sauvegarde*=backup par_défaut=default base_de_données|base_des|base_de=database le|la|les|l'=the un|une=a a|ont=has et=and ou=or avec=with
certificat*=certificate expir*=expired clé*=key service*=service notification*=notification connexion*=connection mot_de_passe=password
bloqué*=stuck tourne_depuis=runs_since entraînement=training base_de_connaissances=knowledge est_sortie|est_sorti|sorti=released libre|libres=free y_a-t-il=is_there s'occupe_de|s'occupe=owns retard*=delay exprès=on_purpose joignable=reachable supprimé*=deleted suspendu*=suspended imprim*=print envoy*=send reçoi*|reçu*=receive plus_de=no rapport*=report image*=image
de_garde|d'astreinte=on_call attend|attendent|attente=waits virement*=transfer compte*=account étiquette*=label
appareil*=device site=website
"""
_SPANISH_GLOSSARY = """
por_qué|porqué|por_que|porque=why desde_cuándo|desde_cuando=since_when cuándo|cuando=when quién|quien=who cuánt*|cuant*=how_many dónde|donde=where en_qué_nodo=on_which_node cuál*|cual*=which
qué|que=what cómo|como=how está|es=is están|estaban=were no_funciona|no_responde|no_anda=is_broken funciona*|anda=works corriendo|corre=running roto|rota=broken caído|caída|caido=down
falló=failed fall*=fails reinici*=restart arranc*|inici*=start lento|lenta=slow razón=reason causó|rompió=broke problema*=problem cambió|cambiado|modific*=changed cambio*=changes
arregl*|repar*|solucion*|resolver=fix hacer|hago=do puedo|podemos|puedes=can_i debo|debería=should seguro=safe peligroso|riesgo=risk afectad*|afecta*|impacto=affected depende*=depends
clientes=customers usuarios=users mism*=same culpa=fault relacionad*=related todavía|sigue|aún=still otra_vez|de_nuevo=again terminado|acabó=over registros=logs muéstrame|muestra*|dame=show
configur*|ajustes=settings valor=value puesto=set memoria=memory consum*=usage límite|limite=limit anoche|esta_noche=last_night ayer=yesterday hoy=today última|último|ultima|ultimo=last
antes=before desplegad*|despliegue|desplegó=deployed salió|publicad*=released responsable|dueño=responsible llamo|llamar|contactar=call equipo=team lista=list todos|todas|todo=all
gratis=free cola=queue búsqueda=search archivo=file teníamos|había=was versión=version
nueva|nuevo=new borrar|eliminar=delete a_quién_pregunto|a_quién_le_pregunto=who_do_i_ask tarea*=task como_máximo|máximo=maximum durar*=timeout almacenamiento=storage todo_bien|va_todo_bien=is_everything_ok
correo*=mail copia_de_seguridad=backup base_de_datos|bases_de_datos=database el|la|los|las=the un|una=a ha|han|tiene=has y=and o=or con=with certificado*=certificate
caduc*|venc*|expir*=expired clave*=key servicio*=service notificaci*=notification conexi*=connection contraseña*=password retras*=delay
a_quién_llamo|a_quien_llamo|quién_lleva|quien_lleva=who_owns libre|libres=free a_propósito=on_purpose borrado*|eliminado*=deleted suspendido*=suspended imprim*=print enviar|envía*=send recib*=receive informe*=report imagen*=image algún|alguno=any hay=is_there
de_guardia=on_call solo_hay|sólo_hay=only solo|sólo|solamente=only perdido*|perdida*=lost le_queda|queda|quedan=left disco=disk transferencia*=transfer cuenta*=account
semana*=weeks entre=between esperar|espera=wait
etiqueta*=label aparato*|dispositivo*=device salen|sale=go_out
"""
_GLOSSARIES = {"german": _GERMAN_GLOSSARY, "french": _FRENCH_GLOSSARY, "spanish": _SPANISH_GLOSSARY}
_MIN_COMPOUND_PART_LENGTH = 5
"""The minimum number of letters after a stem that count as a separate word."""


def translate_words_to_english(text: str) -> str:
    """Replace the known foreign words of a text with English words.

    The result is in lower case and has no accents. An English text is returned unchanged.
    """
    language = detect_language(text, _is_word_in_glossary)
    if language == "english":
        return text
    phrases, stems = _parse_glossary(language)
    normalized_text = _lowercase_and_strip_accents(text)
    for phrase, english in phrases:
        if phrase in normalized_text:
            normalized_text = re.sub(
                rf"(?<![\w-]){re.escape(phrase)}(?![\w-])", english.upper(), normalized_text
            )
    translated_text = WORD_PATTERN.sub(
        lambda match: (
            match.group()
            if match.group().isupper()
            else _translate_word_by_stem(match.group(), stems, split_compounds=language == "german")
        ),
        normalized_text,
    )
    return translated_text.lower()


def _lowercase_and_strip_accents(text: str) -> str:
    """Return the text in lower case and without accents, because people often omit accents."""
    decomposed_text = unicodedata.normalize("NFD", text.lower().replace("’", "'"))
    return "".join(char for char in decomposed_text if not unicodedata.combining(char))


def _is_word_in_glossary(word: str, language: str) -> bool:
    phrases, stems = _parse_glossary(language)
    word = _lowercase_and_strip_accents(word)
    return (
        any(word == phrase and word != english for phrase, english in phrases)
        or _translate_word_by_stem(word, stems) != word
    )


def _translate_word_by_stem(
    word: str, stems: tuple[tuple[str, str], ...], *, split_compounds: bool = True
) -> str:
    """Translate a word that begins with a known stem. Return any other word unchanged.

    With `split_compounds`, the rest of a compound word is kept as a second word and translated in the same
    way.
    """
    for stem, english in stems:
        if word.startswith(stem):
            rest = word[len(stem) :]
            return (
                f"{english} {_translate_word_by_stem(rest, stems)}"
                if split_compounds and len(rest) >= _MIN_COMPOUND_PART_LENGTH
                else english
            )
    return word


@cache
def _parse_glossary(language: str) -> tuple[tuple[tuple[str, str], ...], tuple[tuple[str, str], ...]]:
    """Return the whole phrases and the word prefixes of a language, each with its English text and with the
    longest first.
    """
    entries = (entry.replace("_", " ").partition("=") for entry in _GLOSSARIES[language].split())
    pairs = [
        (_lowercase_and_strip_accents(form), english)
        for forms, _, english in entries
        for form in forms.split("|")
    ]
    sorted_pairs = sorted(pairs, key=lambda pair: -len(pair[0]))
    return (
        tuple((form, english) for form, english in sorted_pairs if not form.endswith("*")),
        tuple(
            (form[:-1], english) for form, english in sorted_pairs if form.endswith("*") and " " not in form
        ),
    )
